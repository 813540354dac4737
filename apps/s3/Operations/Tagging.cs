using System.Xml.Linq;
using Rum.S3.Http;
using Rum.S3.Routing;

namespace Rum.S3.Operations;

/// <summary>Tags of an object or a bucket: stored as a header has them, "name=value&amp;...".</summary>
internal static class Tagging
{
    /// <summary>How many tags an object and a bucket can have.</summary>
    public const int ObjectMax = 10,
        BucketMax = 50;

    public static readonly XmlShape Shape = new("Tagging(TagSet(Tag*(Key Value)))");

    /// <summary>Checks a header's; null: there are none.</summary>
    public static string? FromHeader(string? text) =>
        string.IsNullOrEmpty(text) ? null : Join([.. new QueryValues(text).All], ObjectMax);

    /// <summary>Those of a Tagging.</summary>
    public static string? FromXml(XElement document, int max) =>
        FromList(document.Element("TagSet") ?? throw S3Error.MalformedXml("The TagSet is missing."), max);

    /// <summary>Those of an element that contains Tag elements.</summary>
    public static string? FromList(XElement? list, int max) =>
        Join(
            [
                .. (list?.Elements() ?? []).Select(static tag =>
                    (tag.Element("Key")?.Value ?? "", tag.Element("Value")?.Value ?? "")
                ),
            ],
            max
        );

    /// <summary>As a document has them.</summary>
    public static XmlAnswer ToXml(string? tags) => new XmlAnswer("Tagging").Add("TagSet", all =>
        {
            foreach ((string name, string value) in new QueryValues(tags ?? "").All)
                all.Add("Tag", one => one.Add("Key", name).Add("Value", value));
        });

    /// <summary>How many there are.</summary>
    public static int Count(string? tags) => string.IsNullOrEmpty(tags) ? 0 : tags.Count('&') + 1;

    private static string? Join(List<(string Name, string Value)> tags, int max)
    {
        if (tags.Count > max)
            throw new S3Error(400, "BadRequest", $"The request has {tags.Count} tags; the limit is {max}.");
        foreach ((string name, string value) in tags)
            if (name.Length is 0 or > 128 || value.Length > 256)
                throw new S3Error(
                    400,
                    "InvalidTag",
                    "A tag key must have 1 to 128 characters, and a value at most 256."
                );
        if (tags.Exists(static tag => tag.Name.StartsWith("aws:", StringComparison.Ordinal)))
            throw new S3Error(400, "InvalidTag", "Tag keys that begin with aws: are reserved.");
        if (tags.DistinctBy(static tag => tag.Name).Count() < tags.Count)
            throw new S3Error(400, "InvalidTag", "Cannot provide multiple Tags with the same key");
        return tags.Count == 0
            ? null
            : string.Join(
                '&',
                tags.Select(static tag => $"{PercentCode.Encode(tag.Name)}={PercentCode.Encode(tag.Value)}")
            );
    }
}
