using System.Globalization;

namespace Rum.S3.Store;

/// <summary>A version's retention and legal hold. They are stored among its headers.</summary>
/// <param name="Mode">GOVERNANCE or COMPLIANCE; null: it has no retention.</param>
/// <param name="Until">When the retention expires, in whole milliseconds.</param>
/// <param name="Hold">ON or OFF; null: it never had a legal hold.</param>
internal readonly record struct ObjectLock(string? Mode, DateTimeOffset? Until, string? Hold)
{
    public const string ModeHeader = "x-amz-object-lock-mode",
        UntilHeader = "x-amz-object-lock-retain-until-date",
        HoldHeader = "x-amz-object-lock-legal-hold",
        Governance = "GOVERNANCE",
        Compliance = "COMPLIANCE";

    private const string DateForm = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    /// <summary>The one among stored headers.</summary>
    public static ObjectLock Of(string headers) =>
        new(
            HeaderLines.Get(headers, ModeHeader),
            HeaderLines.Get(headers, UntilHeader) is { } until
                ? DateTimeOffset.Parse(until, CultureInfo.InvariantCulture)
                : null,
            HeaderLines.Get(headers, HoldHeader)
        );

    /// <summary>Stored headers with this one in place of theirs.</summary>
    public string WriteTo(string headers)
    {
        headers = HeaderLines.With(headers, ModeHeader, Mode);
        headers = HeaderLines.With(
            headers,
            UntilHeader,
            Until?.UtcDateTime.ToString(DateForm, CultureInfo.InvariantCulture)
        );
        return HeaderLines.With(headers, HoldHeader, Hold);
    }

    /// <summary>Whether the retention binds a caller who may, or may not, bypass governance mode.</summary>
    public bool Retains(DateTimeOffset now, bool bypasses) => Until > now && !(bypasses && Mode == Governance);

    /// <summary>Why the version cannot be deleted; null: it can.</summary>
    public string? Protection(DateTimeOffset now, bool bypasses = false) =>
        Hold == "ON" ? "it has a legal hold"
        : Retains(now, bypasses) ? $"it has {Mode} retention until {Until:u}"
        : null;
}
