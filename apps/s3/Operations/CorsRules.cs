using System.IO.Enumeration;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Rum.S3.Http;
using Rum.S3.Routing;

namespace Rum.S3.Operations;

/// <summary>Which web pages may use a bucket from a browser.</summary>
internal sealed class CorsRules
{
    public static readonly XmlShape Shape = new(
        "CORSConfiguration(CORSRule*(ID AllowedOrigin* AllowedMethod* AllowedHeader* ExposeHeader* MaxAgeSeconds))"
    );

    private static readonly string[] Methods = ["GET", "PUT", "POST", "DELETE", "HEAD"];

    private readonly List<Rule> _rules = [];

    /// <summary>Reads a CORSConfiguration.</summary>
    public static CorsRules Parse(XElement document)
    {
        var rules = new CorsRules();
        foreach (XElement one in document.Elements("CORSRule"))
        {
            var rule = new Rule(
                Texts(one, "AllowedOrigin"),
                Texts(one, "AllowedMethod"),
                Texts(one, "AllowedHeader"),
                Texts(one, "ExposeHeader"),
                one.Element("MaxAgeSeconds")?.Value
            );
            if (rule.Origins.Length == 0 || rule.Methods.Length == 0)
                throw S3Error.MalformedXml("A CORSRule needs AllowedOrigin and AllowedMethod.");
            if (rule.Methods.FirstOrDefault(static method => !Methods.Contains(method)) is { } method)
                throw S3Error.InvalidRequest(
                    $"Found unsupported HTTP method in CORS config. Unsupported method is {method}"
                );
            if (!rule.Exposed.Append(rule.MaxAge).All(static text => HeaderText.IsValue(text)))
                throw S3Error.MalformedXml("ExposeHeader or MaxAgeSeconds has characters that HTTP does not allow.");
            rules._rules.Add(rule);
        }
        return rules._rules.Count > 0 ? rules : throw S3Error.MalformedXml("There must be at least one CORSRule.");
    }

    /// <summary>Refuses a new CORSConfiguration that S3 would refuse. Stored ones may be less strict.</summary>
    public static void Check(XElement document)
    {
        foreach (Rule rule in Parse(document)._rules)
        {
            if (rule.MaxAge is not null && !int.TryParse(rule.MaxAge, out _))
                throw S3Error.MalformedXml("MaxAgeSeconds must be a number.");
            if (rule.Origins.Concat(rule.Headers).Any(static pattern => pattern.Count('*') > 1))
                throw S3Error.InvalidRequest("An AllowedOrigin or AllowedHeader can have only one wildcard.");
        }
    }

    /// <summary>Adds what lets the page of an origin see the answer; false: it may not.</summary>
    public bool TryAllow(IHeaderDictionary answer, string origin, string method, string? headers)
    {
        string[] asked = (headers ?? "").Split(
            ',',
            StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
        );
        Rule? rule = _rules.Find(one =>
            one.Origins.Any(pattern => Matches(pattern, origin))
            && one.Methods.Contains(method)
            && asked.All(header => one.Headers.Any(pattern => Matches(pattern, header)))
        );
        if (rule is null || !HeaderText.IsValue(origin) || !HeaderText.IsValue(headers))
            return false;
        answer.AccessControlAllowOrigin = rule.Origins.Contains("*") ? "*" : origin;
        answer.AccessControlAllowMethods = string.Join(", ", rule.Methods);
        answer.Vary = "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";
        if (asked.Length > 0)
            answer.AccessControlAllowHeaders = string.Join(", ", asked);
        if (rule.Exposed.Length > 0)
            answer.AccessControlExposeHeaders = string.Join(", ", rule.Exposed);
        if (rule.MaxAge is not null)
            answer.AccessControlMaxAge = rule.MaxAge;
        return true;
    }

    private static string[] Texts(XElement rule, string name) =>
        [.. rule.Elements(name).Select(static one => one.Value)];

    private static bool Matches(string pattern, string text) => FileSystemName.MatchesSimpleExpression(pattern, text);

    private sealed record Rule(string[] Origins, string[] Methods, string[] Headers, string[] Exposed, string? MaxAge);
}
