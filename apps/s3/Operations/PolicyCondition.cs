using System.Globalization;
using System.Net;
using System.Text.Json;
using Rum.S3.Http;

namespace Rum.S3.Operations;

/// <summary>
/// A condition of a policy's statement: what a request must be like.
/// docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_elements_condition_operators.html.
/// </summary>
internal sealed class PolicyCondition
{
    private const string Optional = "IfExists",
        Not = "Not",
        HeaderPrefix = "s3:x-amz-";

    // The policy's value comes first.
    private static readonly Dictionary<string, Func<string, string, bool>> Operators = new()
    {
        ["StringEquals"] = static (said, found) => said == found,
        ["StringEqualsIgnoreCase"] = static (said, found) => said.Equals(found, StringComparison.OrdinalIgnoreCase),
        ["StringLike"] = static (said, found) => BucketPolicy.Matches(said, found),
        ["Bool"] = static (said, found) => bool.Parse(said) == (found == "true"),
        ["IpAddress"] = IsInNetwork,
        ["NumericEquals"] = static (said, found) => Number(found) == Number(said),
        ["NumericLessThan"] = static (said, found) => Number(found) < Number(said),
        ["NumericLessThanEquals"] = static (said, found) => Number(found) <= Number(said),
        ["NumericGreaterThan"] = static (said, found) => Number(found) > Number(said),
        ["NumericGreaterThanEquals"] = static (said, found) => Number(found) >= Number(said),
        ["DateEquals"] = static (said, found) => Time(found) == Time(said),
        ["DateLessThan"] = static (said, found) => Time(found) < Time(said),
        ["DateLessThanEquals"] = static (said, found) => Time(found) <= Time(said),
        ["DateGreaterThan"] = static (said, found) => Time(found) > Time(said),
        ["DateGreaterThanEquals"] = static (said, found) => Time(found) >= Time(said),
    };

    // What requests are asked for. Null: this one hasn't it.
    private static readonly Dictionary<string, Func<S3Request, string?>> Keys = new(StringComparer.OrdinalIgnoreCase)
    {
        ["aws:SourceIp"] = static request =>
            request.Http.Connection.RemoteIpAddress is { } address
                ? (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString()
                : null,
        ["aws:SecureTransport"] = static request => request.Http.Request.IsHttps ? "true" : "false",
        ["aws:CurrentTime"] = static _ => DateTimeOffset.UtcNow.ToString("O", CultureInfo.InvariantCulture),
        ["aws:Referer"] = static request => request.Header("Referer"),
        ["aws:UserAgent"] = static request => request.Header("User-Agent"),
        ["aws:username"] = static request => request.Caller?.Key.Id,
        ["s3:prefix"] = static request => request.Query["prefix"],
        ["s3:delimiter"] = static request => request.Query["delimiter"],
        ["s3:max-keys"] = static request => request.Query["max-keys"],
    };

    private readonly Func<string, string, bool> _holds;

    // Null for s3:VersionId: a copy's source and each object of DeleteObjects have their own version.
    private readonly Func<S3Request, string?>? _find;
    private readonly string[] _values;
    private readonly bool _isNegated,
        _isOptional;

    private PolicyCondition(string name, string key, string[] values)
    {
        _isOptional = name.EndsWith(Optional, StringComparison.Ordinal);
        string plain = _isOptional ? name[..^Optional.Length] : name;
        _isNegated = plain.Contains(Not, StringComparison.Ordinal);
        plain = plain.Replace(Not, "", StringComparison.Ordinal);
        _holds = Operators.GetValueOrDefault(plain)
            ?? throw S3Error.NotImplemented($"The condition {name} in a policy");
        if (!key.Equals("s3:VersionId", StringComparison.OrdinalIgnoreCase))
            _find = Keys.GetValueOrDefault(key)
                ?? (
                    key.StartsWith(HeaderPrefix, StringComparison.OrdinalIgnoreCase)
                        ? request => request.Header(key["s3:".Length..])
                        : throw S3Error.NotImplemented($"{key} in a policy's condition")
                );
        _values = values;
        NamesCallers =
            !_isNegated
            && !_isOptional
            && values.All(value =>
                plain switch
                {
                    "IpAddress" => !value.EndsWith("/0", StringComparison.Ordinal),
                    "StringEquals" or "StringEqualsIgnoreCase" => key.Equals(
                        "aws:username",
                        StringComparison.OrdinalIgnoreCase
                    ),
                    _ => false,
                }
            );
        // What can't be compared is refused now, not when it is needed.
        string any =
            plain == "IpAddress" ? "127.0.0.1"
            : plain.StartsWith("Date", StringComparison.Ordinal) ? "2000-01-01"
            : "0";
        foreach (string value in values)
            _holds(value, any);
    }

    /// <summary>Whether it holds for single callers or networks only.</summary>
    public bool NamesCallers { get; }

    /// <summary>
    /// Those of a statement: {"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}}. Throws a FormatException where a value
    /// can't be understood.
    /// </summary>
    public static PolicyCondition[] Parse(JsonElement conditions) =>
        [
            .. from condition in conditions.EnumerateObject()
            from key in condition.Value.EnumerateObject()
            select new PolicyCondition(condition.Name, key.Name, BucketPolicy.Texts(key.Value)),
        ];

    /// <summary>
    /// Whether it holds for a request. Of several values one must fit; of a negated condition's none may.
    /// </summary>
    public bool Holds(S3Request request, string? version)
    {
        if ((_find is null ? version : _find(request)) is not { } found)
            return _isNegated || _isOptional;
        try
        {
            return _values.Any(value => _holds(value, found)) != _isNegated;
        }
        catch (FormatException)
        {
            // The request's own value is no number.
            return false;
        }
    }

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    private static DateTimeOffset Time(string text) =>
        DateTimeOffset.Parse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);

    private static bool IsInNetwork(string network, string address)
    {
        int slash = network.IndexOf('/');
        byte[] there = IPAddress.Parse(slash < 0 ? network : network[..slash]).GetAddressBytes(),
            asked = IPAddress.Parse(address).GetAddressBytes();
        int bits =
            slash < 0
                ? there.Length * 8
                : int.Parse(network.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture);
        if (bits > there.Length * 8)
            throw new FormatException($"'{network}' is not a valid network");
        if (there.Length != asked.Length)
            return false;
        for (int i = 0; i < bits; i++)
            if (((there[i / 8] ^ asked[i / 8]) & (0x80 >> (i % 8))) != 0)
                return false;
        return true;
    }
}
