using System.Globalization;
using System.Text;

namespace Rum.Pager.Telemetry;

/// <summary>
/// The messages that collectors of OpenTelemetry take, as JSON
/// (https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding). Silos and servers have OpenTelemetry's own
/// library for it; here that would bring an HTTP client with its threads and libraries into every program.
/// </summary>
/// <param name="service">The program's name.</param>
/// <param name="instance">Which of its processes.</param>
internal sealed class OtlpText(string service, string instance)
{
    private const int Cumulative = 2,
        Client = 3,
        Failed = 2;

    private readonly string _resource = $$"""
        "resource":{{{Attributes(("service.name", service), ("service.instance.id", instance))}}}
        """;

    /// <summary>Nanoseconds since 1970.</summary>
    public static long Nanoseconds(DateTimeOffset time) =>
        (time.Ticks - DateTimeOffset.UnixEpoch.Ticks) * TimeSpan.NanosecondsPerTick;

    /// <summary>All metrics as of now.</summary>
    /// <param name="all">Their values.</param>
    /// <param name="begun">When counters were 0.</param>
    /// <param name="now">Now.</param>
    public string Metrics(IEnumerable<ClientMetric> all, DateTimeOffset begun, DateTimeOffset now) =>
        Message("Metrics", "metrics", all.Select(one => Metric(one, Nanoseconds(begun), Nanoseconds(now))));

    /// <summary>Spans, each a trace of its own.</summary>
    /// <param name="all">The spans.</param>
    /// <param name="epochNs">When the monotonic clock was 0, in nanoseconds since 1970.</param>
    public string Traces(IEnumerable<TraceSpan> all, long epochNs) =>
        Message("Spans", "spans", all.Select(one => Span(one, epochNs)));

    private string Message(string whole, string part, IEnumerable<string> items)
    {
        string scope = $$"""
            "scope":{"name":"librum"},"{{part}}":[{{string.Join(',', items)}}]
            """;
        return $$"""
            {"resource{{whole}}":[{{{_resource}},"scope{{whole}}":[{{{scope}}}]}]}
            """;
    }

    private static string Metric(in ClientMetric one, long begun, long now)
    {
        string value = one.Value.ToString(CultureInfo.InvariantCulture);
        string points = $$"""
            "dataPoints":[{"startTimeUnixNano":"{{begun}}","timeUnixNano":"{{now}}","asDouble":{{value}}}]
            """;
        string data = one.IsCounter
            ? $$"""
                "sum":{"aggregationTemporality":{{Cumulative}},"isMonotonic":true,{{points}}}
                """
            : $$"""
                "gauge":{{{points}}}
                """;
        return $$"""
            {"name":"rum.client.{{one.Name}}","description":{{Quoted(one.Help)}},"unit":"{{one.Unit}}",{{data}}}
            """;
    }

    private static string Span(TraceSpan one, long epochNs)
    {
        string ids = $$"""
            "traceId":"{{Id()}}{{Id()}}","spanId":"{{Id()}}"
            """;
        string times = $$"""
            "startTimeUnixNano":"{{epochNs + one.BeganNs}}","endTimeUnixNano":"{{epochNs + one.EndedNs}}"
            """;
        string status =
            one.Error.Length == 0
                ? ""
                : $$"""
                    ,"status":{"code":{{Failed}},"message":{{Quoted(one.Error)}}}
                    """;
        return $$"""
            {{{ids}},"name":"{{one.Name}}","kind":{{Client}},{{times}},{{Attributes(one.Tags)}}{{status}}}
            """;
    }

    private static string Attributes(params (string Key, string Value)[] all)
    {
        IEnumerable<string> each = all.Select(static one =>
            $$$"""
                {"key":"{{{one.Key}}}","value":{"stringValue":{{{Quoted(one.Value)}}}}}
                """
        );
        return $"\"attributes\":[{string.Join(',', each)}]";
    }

    private static string Quoted(string value)
    {
        var text = new StringBuilder("\"");
        foreach (char letter in value)
        {
            if (letter is < ' ' or '"' or '\\')
                text.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}");
            else
                text.Append(letter);
        }
        return text.Append('"').ToString();
    }

    // Never zero, which would be none.
    private static string Id() =>
        Random.Shared.NextInt64(1, long.MaxValue).ToString("x16", CultureInfo.InvariantCulture);
}
