using System.Globalization;
using System.Xml.Linq;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>
/// The object lock configuration of a bucket. Once a bucket has one, it keeps one, and its versioning stays enabled.
/// docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html.
/// </summary>
/// <param name="Mode">The mode of the default retention; null: there is none.</param>
/// <param name="Unit">Days or Years.</param>
/// <param name="Period">How many of them.</param>
internal sealed record BucketLock(string? Mode = null, string Unit = "Days", int Period = 0)
{
    private const string Setting = "object-lock";
    private const int YearsMax = 100;

    /// <summary>A bucket's; null: it has no object lock.</summary>
    public static BucketLock? Of(Tables tables, Bucket bucket) =>
        bucket.Versioning != Versioning.Enabled ? null
        : tables.Setting(bucket, Setting)?.Split(' ') is not { } words ? null
        : words is [string mode, string unit, string period]
            ? new BucketLock(mode, unit, int.Parse(period, CultureInfo.InvariantCulture))
        : new BucketLock();

    /// <summary>Refuses a bucket that has no object lock.</summary>
    public static void Require(Tables tables, Bucket bucket)
    {
        if (Of(tables, bucket) is null)
            throw S3Error.InvalidRequest(
                "Bucket is missing Object Lock Configuration. Enable it with PutObjectLockConfiguration."
            );
    }

    /// <summary>Refuses a new version whose headers ask for a lock that its bucket cannot give.</summary>
    public static void Check(Tables tables, Bucket bucket, string headers)
    {
        if (ObjectLock.Of(headers) != default)
            Require(tables, bucket);
    }

    /// <summary>A new version with its bucket's default retention, unless it has its own.</summary>
    public static StoredObject Apply(Tables tables, Bucket bucket, StoredObject version)
    {
        Check(tables, bucket, version.Headers);
        if (
            Of(tables, bucket) is not { Mode: not null } rule
            || ObjectLock.Of(version.Headers) is not { Mode: null } own
        )
            return version;
        DateTimeOffset until =
            rule.Unit == "Days" ? version.Created.AddDays(rule.Period) : version.Created.AddYears(rule.Period);
        return version with { Headers = (own with { Mode = rule.Mode, Until = until }).WriteTo(version.Headers) };
    }

    /// <summary>Reads an ObjectLockConfiguration.</summary>
    public static BucketLock Parse(XElement document)
    {
        if (document.Element("ObjectLockEnabled")?.Value != "Enabled")
            throw S3Error.MalformedXml("ObjectLockEnabled must be Enabled. Object lock cannot be disabled.");
        if (document.Element("Rule") is not { } rule)
            return new BucketLock();
        XElement? retention = rule.Element("DefaultRetention");
        string? mode = retention?.Element("Mode")?.Value;
        if (
            mode is not (ObjectLock.Governance or ObjectLock.Compliance)
            || retention!.Elements().Where(static one => one.Name != "Mode").ToArray() is not [XElement period]
            || !int.TryParse(period.Value, NumberStyles.Integer, CultureInfo.InvariantCulture, out int count)
        )
            throw S3Error.MalformedXml(
                "DefaultRetention needs the Mode GOVERNANCE or COMPLIANCE, and either Days or Years."
            );
        int max = period.Name == "Days" ? YearsMax * 365 : YearsMax;
        return count >= 1 && count <= max
            ? new BucketLock(mode, period.Name.LocalName, count)
            : throw S3Error.InvalidArgument($"{period.Name} must be from 1 to {max}.");
    }

    /// <summary>Gives it to a bucket whose versioning is enabled.</summary>
    public void Save(Change change, Bucket bucket)
    {
        change.RequireFormat(Schema.WithLocks);
        change.Set(bucket, Setting, Mode is null ? "" : FormattableString.Invariant($"{Mode} {Unit} {Period}"));
    }

    /// <summary>As a document.</summary>
    public XmlAnswer ToXml()
    {
        XmlAnswer xml = new XmlAnswer("ObjectLockConfiguration").Add("ObjectLockEnabled", "Enabled");
        return Mode is null
            ? xml
            : xml.Add("Rule", rule => rule.Add("DefaultRetention", one => one.Add("Mode", Mode).Add(Unit, Period)));
    }
}
