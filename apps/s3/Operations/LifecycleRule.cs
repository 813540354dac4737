using System.Globalization;
using System.Security.Cryptography;
using System.Xml.Linq;
using Rum.S3.Http;
using Rum.S3.Routing;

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
    private const int RulesMax = 1000,
        IdMax = 255;

    /// <summary>Any other element could narrow what a rule deletes.</summary>
    public static readonly XmlShape Shape = new(
        "LifecycleConfiguration(Rule*(ID Status Prefix Filter(Prefix) Expiration(Days Date ExpiredObjectDeleteMarker) "
            + "NoncurrentVersionExpiration(NoncurrentDays NewerNoncurrentVersions) "
            + "AbortIncompleteMultipartUpload(DaysAfterInitiation)))"
    );

    /// <summary>Refuses a new LifecycleConfiguration that S3 would refuse. Stored ones may be less strict.</summary>
    public static void Check(XElement document)
    {
        Parse(document);
        if (document.Elements().Count() > RulesMax)
            throw S3Error.MalformedXml($"There can be at most {RulesMax} rules.");
        string[] ids =
        [
            .. document.Elements().Elements("ID").Select(static id => id.Value).Where(static id => id != ""),
        ];
        if (ids.Distinct().Count() < ids.Length || ids.Any(static id => id.Length > IdMax))
            throw S3Error.InvalidArgument($"A rule's ID must be unique and have at most {IdMax} characters.");
        foreach (XElement rule in document.Elements())
            CheckRule(rule);
    }

    /// <summary>Gives a random ID to each rule that has none, as S3 does.</summary>
    public static void AssignIds(XElement document)
    {
        foreach (XElement rule in document.Elements().Where(static rule => rule.Element("ID")?.Value is null or ""))
        {
            rule.Element("ID")?.Remove();
            rule.AddFirst(new XElement("ID", RandomNumberGenerator.GetHexString(16, lowercase: true)));
        }
    }

    /// <summary>The rules of a LifecycleConfiguration that are on.</summary>
    public static IReadOnlyList<LifecycleRule> Parse(XElement document)
    {
        Shape.Check(document);
        var rules = new List<LifecycleRule>();
        if (!document.Elements("Rule").Any())
            throw S3Error.MalformedXml("There must be at least one Rule.");
        foreach (XElement rule in document.Elements("Rule"))
        {
            var one = new LifecycleRule(
                rule.Element("Filter")?.Element("Prefix")?.Value ?? rule.Element("Prefix")?.Value ?? "",
                DaysOf(rule.Element("Expiration")?.Element("Days")),
                DateOf(rule),
                DaysOf(rule.Element("NoncurrentVersionExpiration")?.Element("NoncurrentDays")),
                DaysOf(rule.Element("AbortIncompleteMultipartUpload")?.Element("DaysAfterInitiation")),
                DaysOf(rule.Element("NoncurrentVersionExpiration")?.Element("NewerNoncurrentVersions")) ?? 0,
                XmlText.IsTrue(rule.Element("Expiration")?.Element("ExpiredObjectDeleteMarker"))
            );
            string? status = rule.Element("Status")?.Value;
            if (status is not ("Enabled" or "Disabled"))
                throw S3Error.MalformedXml("A rule's Status must be Enabled or Disabled.");
            if (status == "Enabled")
                rules.Add(one);
        }
        return rules;
    }

    private static void CheckRule(XElement rule)
    {
        XElement? current = rule.Element("Expiration"),
            old = rule.Element("NoncurrentVersionExpiration"),
            uploads = rule.Element("AbortIncompleteMultipartUpload");
        if ((current ?? old ?? uploads) is null)
            throw S3Error.InvalidRequest("At least one action needs to be specified in a rule.");
        if (rule.Element("Prefix") is not null && rule.Element("Filter") is not null)
            throw S3Error.MalformedXml("A rule can have a Prefix or a Filter, not both.");
        // Some clients always send ExpiredObjectDeleteMarker, with the value false.
        if (
            current is { HasElements: false }
            || current?.Elements().Count(static one => one.Name != "ExpiredObjectDeleteMarker" || XmlText.IsTrue(one))
                > 1
        )
            throw S3Error.MalformedXml("An Expiration needs one of Days, Date and ExpiredObjectDeleteMarker.");
        if ((old is not null && old.Element("NoncurrentDays") is null) || uploads is { HasElements: false })
            throw S3Error.MalformedXml("NoncurrentDays or DaysAfterInitiation is missing.");
        if (DateOf(rule)?.UtcDateTime.TimeOfDay > TimeSpan.Zero)
            throw S3Error.InvalidArgument("The Date of an Expiration must be at midnight UTC.");
    }

    private static DateTimeOffset? DateOf(XElement rule) =>
        rule.Element("Expiration")?.Element("Date")?.Value is not { } text ? null
        : DateTimeOffset.TryParse(
            text,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset day
        )
            ? day
        : throw S3Error.MalformedXml("The Date of an Expiration is not a valid date.");

    private static int? DaysOf(XElement? days) =>
        days is null ? null
        : int.TryParse(days.Value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0
            ? number
        : throw S3Error.InvalidArgument($"{days.Name} must be a number above 0.");
}
