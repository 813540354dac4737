using System.Globalization;
using System.Xml.Linq;
using Rum.S3.Http;

namespace Rum.S3.Operations;

/// <summary>What is deleted by itself, and when.</summary>
/// <param name="Prefix">What the names begin with.</param>
/// <param name="Days">Objects so old; null: none.</param>
/// <param name="Date">Objects from this day on; null: none.</param>
/// <param name="OldVersionDays">Versions that were replaced so long ago; null: none.</param>
/// <param name="UploadDays">Uploads in parts that were begun so long ago; null: none.</param>
/// <param name="OldVersionsKept">How many of the newest noncurrent versions stay, whatever their age.</param>
/// <param name="DeletesLoneMarkers">Whether a delete marker is removed once its object has no other version.</param>
internal sealed record LifecycleRule(
    string Prefix,
    int? Days,
    DateTimeOffset? Date,
    int? OldVersionDays,
    int? UploadDays,
    int OldVersionsKept,
    bool DeletesLoneMarkers
)
{
    // The elements that each element may contain, once each. Any other could narrow what the rule deletes.
    private static readonly Dictionary<string, string[]> Children = new()
    {
        ["Rule"] =
        [
            "ID",
            "Status",
            "Prefix",
            "Filter",
            "Expiration",
            "NoncurrentVersionExpiration",
            "AbortIncompleteMultipartUpload",
        ],
        ["Filter"] = ["Prefix"],
        ["Expiration"] = ["Days", "Date", "ExpiredObjectDeleteMarker"],
        ["NoncurrentVersionExpiration"] = ["NoncurrentDays", "NewerNoncurrentVersions"],
        ["AbortIncompleteMultipartUpload"] = ["DaysAfterInitiation"],
    };

    /// <summary>The rules of a LifecycleConfiguration that are on.</summary>
    public static IReadOnlyList<LifecycleRule> Parse(XElement document)
    {
        var rules = new List<LifecycleRule>();
        if (!document.Elements("Rule").Any())
            throw S3Error.MalformedXml("There must be at least one Rule.");
        foreach (XElement rule in document.Elements("Rule"))
        {
            CheckElements(rule);
            string? date = rule.Element("Expiration")?.Element("Date")?.Value;
            var one = new LifecycleRule(
                rule.Element("Filter")?.Element("Prefix")?.Value ?? rule.Element("Prefix")?.Value ?? "",
                DaysOf(rule.Element("Expiration")?.Element("Days")),
                date is null ? null
                    : DateTimeOffset.TryParse(
                        date,
                        CultureInfo.InvariantCulture,
                        DateTimeStyles.AssumeUniversal,
                        out DateTimeOffset day
                    )
                        ? day
                    : throw S3Error.MalformedXml("The Date of an Expiration is not a valid date."),
                DaysOf(rule.Element("NoncurrentVersionExpiration")?.Element("NoncurrentDays")),
                DaysOf(rule.Element("AbortIncompleteMultipartUpload")?.Element("DaysAfterInitiation")),
                DaysOf(rule.Element("NoncurrentVersionExpiration")?.Element("NewerNoncurrentVersions")) ?? 0,
                rule.Element("Expiration")?.Element("ExpiredObjectDeleteMarker")?.Value == "true"
            );
            string? status = rule.Element("Status")?.Value;
            if (status is not ("Enabled" or "Disabled"))
                throw S3Error.MalformedXml("A rule's Status must be Enabled or Disabled.");
            if (status == "Enabled")
                rules.Add(one);
        }
        return rules;
    }

    private static void CheckElements(XElement rule)
    {
        foreach (XElement element in rule.Descendants())
        {
            XElement parent = element.Parent!;
            if (!Children.GetValueOrDefault(parent.Name.LocalName, []).Contains(element.Name.LocalName))
                throw S3Error.NotImplemented($"{element.Name} in a lifecycle {parent.Name}");
            if (parent.Element(element.Name) != element)
                throw S3Error.MalformedXml($"{parent.Name} has more than one {element.Name}.");
        }
    }

    private static int? DaysOf(XElement? days) =>
        days is null ? null
        : int.TryParse(days.Value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0
            ? number
        : throw S3Error.InvalidArgument($"{days.Name} must be a number above 0.");
}
