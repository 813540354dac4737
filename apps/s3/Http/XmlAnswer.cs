using System.Xml;
using Microsoft.AspNetCore.Http;

namespace Rum.S3.Http;

/// <summary>Writes answers in S3's XML. Texts stay texts, whatever is in them.</summary>
internal sealed class XmlAnswer : IDisposable
{
    private const string Namespace = "http://s3.amazonaws.com/doc/2006-03-01/";

    private readonly MemoryStream _bytes = new();
    private readonly XmlWriter _writer;

    /// <summary>Begins a document.</summary>
    public XmlAnswer(string root, bool plain = false)
    {
        _writer = XmlWriter.Create(_bytes, XmlText.Writing);
        _writer.WriteStartElement(root, plain ? "" : Namespace);
    }

    /// <summary>An element with a text; null: none.</summary>
    public XmlAnswer Add(string name, string? text)
    {
        if (text is null)
            return this;
        _writer.WriteStartElement(name);
        _writer.WriteString(text);
        _writer.WriteEndElement();
        return this;
    }

    /// <summary>One with a number.</summary>
    public XmlAnswer Add(string name, long number) =>
        Add(name, number.ToString(System.Globalization.CultureInfo.InvariantCulture));

    /// <summary>One with a truth value.</summary>
    public XmlAnswer Add(string name, bool value) => Add(name, value ? "true" : "false");

    /// <summary>One with a time.</summary>
    public XmlAnswer Add(string name, DateTimeOffset time) =>
        Add(
            name,
            time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", System.Globalization.CultureInfo.InvariantCulture)
        );

    /// <summary>One with others in it.</summary>
    public XmlAnswer Add(string name, Action<XmlAnswer> content)
    {
        _writer.WriteStartElement(name);
        content(this);
        _writer.WriteEndElement();
        return this;
    }

    /// <summary>Who has something: the key's name stands for the person.</summary>
    public XmlAnswer AddOwner(string name, string owner) =>
        Add(name, one => one.Add("ID", owner).Add("DisplayName", owner));

    /// <summary>A text in the element that is open.</summary>
    public XmlAnswer Text(string text)
    {
        _writer.WriteString(text);
        return this;
    }

    /// <summary>An attribute of the type that S3 gives a grantee.</summary>
    public XmlAnswer Type(string type)
    {
        _writer.WriteAttributeString("xsi", "type", "http://www.w3.org/2001/XMLSchema-instance", type);
        return this;
    }

    /// <summary>Sends it.</summary>
    public async Task SendAsync(HttpResponse response, int status = StatusCodes.Status200OK)
    {
        _writer.Dispose();
        response.StatusCode = status;
        response.ContentType = "application/xml";
        response.ContentLength = _bytes.Length;
        if (response.HttpContext.Request.Method != "HEAD")
            await response.Body.WriteAsync(_bytes.GetBuffer().AsMemory(0, (int)_bytes.Length));
    }

    /// <inheritdoc/>
    public void Dispose() => _writer.Dispose();
}
