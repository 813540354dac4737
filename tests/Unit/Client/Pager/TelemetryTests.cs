using System.Text.Json.Nodes;
using Rum.Pager.Paging;
using Rum.Pager.Telemetry;

namespace Rum.Unit.Pager;

/// <summary>What a program tells a collector of OpenTelemetry.</summary>
public sealed class TelemetryTests
{
    [Theory]
    [InlineData("http://collector", "http://collector:4318")]
    [InlineData("http://10.0.0.1:81/otlp/", "http://10.0.0.1:81/otlp")]
    [InlineData("http://[::1]", "http://[::1]:4318")]
    [InlineData("http://[::1]:81", "http://[::1]:81")]
    public void A_collector_is_an_address_with_or_without_port_and_path(string said, string meant) =>
        Assert.Equal(meant, Collector.Parse(said)?.ToString());

    [Theory]
    [InlineData("collector:4318")]
    [InlineData("https://collector")]
    [InlineData("http://")]
    [InlineData("http://:4318")]
    [InlineData("http://collector:0")]
    [InlineData("http://collector:65536")]
    [InlineData("http://collector:http")]
    [InlineData("http://collector/a\r\nb")]
    public void What_is_none_is_refused(string said) => Assert.Null(Collector.Parse(said));

    [Fact]
    public void The_first_of_a_thousand_faults_is_kept_and_each_slow_one_as_far_as_there_is_room()
    {
        var samples = new FaultSamples();
        for (int i = 0; i < FaultSamples.Every + 1; i++)
            samples.Add(default, i, 0, i == 7 ? FaultSamples.SlowNs : 1);
        Assert.Equal([0, 7, FaultSamples.Every], Take(samples));
        for (int i = 0; i < FaultSamples.Room + 9; i++)
            samples.Add(default, i, 0, FaultSamples.SlowNs);
        Assert.Equal(Enumerable.Range(0, FaultSamples.Room).Select(static i => (long)i), Take(samples));
    }

    [Fact]
    public void Messages_are_json_whatever_names_hold()
    {
        var text = new OtlpText("a\"b\\c\n", "host:1");
        ClientMetric[] counters =
        [
            new("faults", "faults_total", "{fault}", "Page faults", 3),
            new("fault.p50", "fault_p50_seconds", "s", "Median", 1e-7),
        ];
        JsonNode metrics = JsonNode.Parse(text.Metrics(counters, DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow))!;
        JsonNode resource = metrics["resourceMetrics"]![0]!;
        Assert.Equal("a\"b\\c\n", (string?)resource["resource"]!["attributes"]![0]!["value"]!["stringValue"]);
        JsonNode told = resource["scopeMetrics"]![0]!["metrics"]!;
        Assert.Equal(3, (double)told[0]!["sum"]!["dataPoints"]![0]!["asDouble"]!);
        Assert.Equal(1e-7, (double)told[1]!["gauge"]!["dataPoints"]![0]!["asDouble"]!);

        TraceSpan[] both = [new("rum.fault", 5, 7, "", ("rum.page", "1")), new("rum.allocate", 1, 2, "OutOfMemory")];
        JsonNode traces = JsonNode.Parse(text.Traces(both, epochNs: 1000))!;
        JsonNode spans = traces["resourceSpans"]![0]!["scopeSpans"]![0]!["spans"]!;
        Assert.Equal("1005", (string?)spans[0]!["startTimeUnixNano"]);
        Assert.Equal("1007", (string?)spans[0]!["endTimeUnixNano"]);
        Assert.Equal((32, 16), (((string)spans[0]!["traceId"]!).Length, ((string)spans[0]!["spanId"]!).Length));
        Assert.Equal("OutOfMemory", (string?)spans[1]!["status"]!["message"]);
    }

    private static List<long> Take(FaultSamples samples)
    {
        var pages = new List<long>();
        while (samples.TryTake(out FaultSample sample))
            pages.Add(sample.Page);
        return pages;
    }
}
