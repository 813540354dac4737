using System.Text;
using System.Xml;
using System.Xml.Linq;

namespace Rum.S3.Http;

/// <summary>Reads and writes XML so that every name comes through unchanged.</summary>
internal static class XmlText
{
    private const int DepthMax = 32;

    /// <summary>
    /// As in S3, characters that XML 1.0 lacks are written as references. So is CR, which a parser would turn into LF.
    /// </summary>
    public static readonly XmlWriterSettings Writing = new()
    {
        Encoding = new UTF8Encoding(false),
        CheckCharacters = false,
        NewLineHandling = NewLineHandling.Entitize,
    };

    private static readonly XmlReaderSettings Reading = new()
    {
        DtdProcessing = DtdProcessing.Prohibit,
        XmlResolver = null,
        IgnoreComments = true,
        CheckCharacters = false,
        // A key or a prefix may consist of spaces, and the empty prefix means every object.
        IgnoreWhitespace = false,
    };

    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    /// <summary>A document's root, without namespaces, which some clients use and some do not.</summary>
    public static XElement Read(byte[] bytes)
    {
        try
        {
            using (var first = XmlReader.Create(new MemoryStream(bytes), Reading))
            {
                while (first.Read())
                {
                    // Building a document costs the square of its depth.
                    if (first.Depth > DepthMax)
                        throw S3Error.MalformedXml($"The XML is nested more than {DepthMax} levels deep.");
                    // Half a surrogate pair would become another character, and so another name.
                    Strict.GetByteCount(first.Value);
                }
            }
            using var reader = XmlReader.Create(new MemoryStream(bytes), Reading);
            XElement root = XElement.Load(reader);
            foreach (XElement element in root.DescendantsAndSelf())
            {
                element.RemoveAttributes();
                element.Name = element.Name.LocalName;
            }
            return root;
        }
        catch (Exception e) when (e is XmlException or EncoderFallbackException)
        {
            throw S3Error.MalformedXml($"The body is not well-formed XML: {e.Message}");
        }
    }

    /// <inheritdoc cref="Read(byte[])"/>
    public static XElement Read(string text) => Read(Encoding.UTF8.GetBytes(text));

    /// <summary>A document's text.</summary>
    public static string Write(XElement root)
    {
        var bytes = new MemoryStream();
        using (var writer = XmlWriter.Create(bytes, Writing))
            root.WriteTo(writer);
        return Encoding.UTF8.GetString(bytes.ToArray());
    }

    /// <summary>The truth value of an element; false if it is absent.</summary>
    public static bool IsTrue(XElement? element) =>
        element?.Value.Trim().ToLowerInvariant() switch
        {
            null or "false" or "0" => false,
            "true" or "1" => true,
            _ => throw S3Error.MalformedXml($"{element.Name} must be true or false."),
        };
}
