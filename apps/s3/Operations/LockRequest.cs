using System.Globalization;
using System.Xml.Linq;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>Reads the retention and the legal hold that a request asks for.</summary>
internal static class LockRequest
{
    /// <summary>Those of a new version.</summary>
    public static ObjectLock FromHeaders(S3Request request, DateTimeOffset now) =>
        Retention(
            request.Header(ObjectLock.ModeHeader),
            request.Header(ObjectLock.UntilHeader),
            now,
            S3Error.InvalidArgument
        ) with
        {
            Hold = request.Header(ObjectLock.HoldHeader) is { } hold ? Hold(hold, S3Error.InvalidArgument) : null,
        };

    /// <summary>That of a Retention. An empty one removes the retention.</summary>
    public static ObjectLock FromRetention(XElement document, DateTimeOffset now) =>
        Retention(
            document.Element("Mode")?.Value,
            document.Element("RetainUntilDate")?.Value,
            now,
            S3Error.MalformedXml
        );

    /// <summary>That of a LegalHold: ON or OFF.</summary>
    public static string FromLegalHold(XElement document) =>
        Hold(document.Element("Status")?.Value, S3Error.MalformedXml);

    private static string Hold(string? status, Func<string, S3Error> invalid) =>
        status is "ON" or "OFF" ? status : throw invalid("A legal hold must be ON or OFF.");

    private static ObjectLock Retention(string? mode, string? date, DateTimeOffset now, Func<string, S3Error> invalid)
    {
        if (mode is null && date is null)
            return default;
        if (mode is not (ObjectLock.Governance or ObjectLock.Compliance) || date is null)
            throw invalid("A retention needs both a mode, GOVERNANCE or COMPLIANCE, and a retain-until date.");
        if (
            !date.Contains('T')
            || !DateTimeOffset.TryParse(
                date,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out DateTimeOffset until
            )
        )
            throw invalid("The retain-until date must be in ISO 8601 format, such as 2040-01-31T00:00:00Z.");
        return until > now
            ? new ObjectLock(mode, DateTimeOffset.FromUnixTimeMilliseconds(until.ToUnixTimeMilliseconds()), null)
            : throw S3Error.InvalidArgument("The retain-until date must be in the future.");
    }
}
