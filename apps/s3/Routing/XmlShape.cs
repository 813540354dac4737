using System.Text.RegularExpressions;
using System.Xml.Linq;
using Rum.S3.Http;

namespace Rum.S3.Routing;

/// <summary>The elements that a document may have.</summary>
internal sealed partial class XmlShape
{
    private readonly bool _repeats;

    // Null: the element holds text.
    private readonly List<XmlShape>? _children;

    /// <summary>Reads the notation "Delete(Object*(Key VersionId) Quiet)", where * allows repetition.</summary>
    public XmlShape(string notation)
        : this(new Queue<string>(Token().Matches(notation).Select(static token => token.Value))) { }

    private XmlShape(Queue<string> tokens)
    {
        Name = tokens.Dequeue();
        _repeats = Take("*");
        if (!Take("("))
            return;
        _children = [];
        while (!Take(")"))
            _children.Add(new XmlShape(tokens));

        bool Take(string token) => tokens.TryPeek(out string? next) && next == token && tokens.TryDequeue(out _);
    }

    /// <summary>The name of the root element.</summary>
    public string Name { get; }

    /// <summary>Refuses any content that a reader of this shape would overlook.</summary>
    public void Check(XElement element)
    {
        if (_children is not null && element.Nodes().Any(HasText))
            throw S3Error.MalformedXml($"<{Name}> must contain elements, not text.");
        foreach (XElement child in element.Elements())
        {
            XmlShape shape = _children?.Find(one => one.Name == child.Name.LocalName)
                ?? throw S3Error.NotImplemented($"<{child.Name}> in <{Name}>");
            if (!shape._repeats && element.Element(child.Name) != child)
                throw S3Error.MalformedXml($"<{Name}> has more than one <{child.Name}>.");
            shape.Check(child);
        }
    }

    private static bool HasText(XNode node) => node is XText text && !string.IsNullOrWhiteSpace(text.Value);

    [GeneratedRegex(@"\w+|[*()]")]
    private static partial Regex Token();
}
