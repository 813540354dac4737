using System.Globalization;
using Microsoft.AspNetCore.Http;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>If-Match and the others (RFC 9110, section 13), on reads and writes.</summary>
internal static class Conditions
{
    /// <summary>Whether a read's answer is "not modified"; throws where it may not be answered at all.</summary>
    public static bool IsNotModified(IHeaderDictionary headers, StoredObject there, string prefix = "")
    {
        string match = headers[prefix + "If-Match"].ToString(),
            noneMatch = headers[prefix + "If-None-Match"].ToString();
        // Times have no milliseconds.
        long created = there.Created.ToUnixTimeSeconds();
        if (match.Length > 0)
        {
            if (!Has(match, there))
                throw S3Error.PreconditionFailed("If-Match");
        }
        else if (Time(headers[prefix + "If-Unmodified-Since"].ToString()) is { } unmodified && created > unmodified)
        {
            throw S3Error.PreconditionFailed("If-Unmodified-Since");
        }
        return noneMatch.Length > 0
            ? Has(noneMatch, there)
            : Time(headers[prefix + "If-Modified-Since"].ToString()) is { } modified && created <= modified;
    }

    /// <summary>Whether Range applies. If If-Range names another version, the whole object is sent.</summary>
    public static bool AllowsRange(string? ifRange, StoredObject there) =>
        ifRange is null || ifRange.Trim('"') == there.ETag || Time(ifRange) == there.Created.ToUnixTimeSeconds();

    /// <summary>Refuses a write where what is there isn't what its client expects.</summary>
    public static void CheckWrite(string? match, string? noneMatch, StoredObject? there)
    {
        if (there is { IsDeleteMarker: true })
            there = null;
        if (!string.IsNullOrEmpty(match))
        {
            if (there is null)
                throw S3Error.NoSuchKey();
            if (!Has(match, there))
                throw S3Error.PreconditionFailed("If-Match");
        }
        if (!string.IsNullOrEmpty(noneMatch) && there is not null && Has(noneMatch, there))
            throw S3Error.PreconditionFailed("If-None-Match");
    }

    private static bool Has(string list, StoredObject there) =>
        list.Split(',', StringSplitOptions.TrimEntries).Any(one => one == "*" || one.Trim('"') == there.ETag);

    private static long? Time(string text) =>
        DateTimeOffset.TryParse(
            text,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset time
        )
            ? time.ToUnixTimeSeconds()
            : null;
}
