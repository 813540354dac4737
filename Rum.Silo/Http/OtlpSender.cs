using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using Rum.Silo.Control;
using Rum.Silo.Reporting;
using Metric = Rum.Silo.Reporting.Metric;

namespace Rum.Silo.Http;

/// <summary>
/// Sends metrics and traces to a collector of OpenTelemetry: metrics at once and then every <see cref="Pause"/>. What
/// isn't taken is lost; the next has newer counters. What programs say of themselves librum.so sends.
/// Beside the collector's address the variables of OpenTelemetry hold, such as OTEL_EXPORTER_OTLP_HEADERS.
/// </summary>
internal sealed class OtlpSender : IAsyncDisposable
{
    /// <summary>Between two messages.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(15);

    // What is sent at the end may keep nobody waiting.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10),
        s_last = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, Family> _families = [];
    private readonly CancellationTokenSource _stop = new(),
        _end = new();
    private readonly string _service;
    private readonly BaseExportingMetricReader _reader;
    private readonly MeterProvider _metrics;

    // For gauges whose series come and go, as programs do. A cumulative reader keeps every series until it is full.
    private readonly BaseExportingMetricReader _transientReader;
    private readonly MeterProvider _transientMetrics;
    private readonly TracerProvider _traces;
    private readonly Task _running;

    /// <summary>Begins.</summary>
    /// <param name="collector">Where it is: http://collector:4318, perhaps with a path. /v1/metrics follows.</param>
    /// <param name="service">What runs: "rum-silo".</param>
    /// <param name="instance">Which one of them.</param>
    /// <param name="read">Gives the metrics.</param>
    /// <param name="loggers">Where it is said that a collector takes none.</param>
    public OtlpSender(
        Uri collector,
        string service,
        string instance,
        Func<CancellationToken, Task<IReadOnlyList<(Metric Metric, long Value)>>> read,
        ILoggerFactory loggers
    )
    {
        _service = service;
        ILogger logger = loggers.CreateLogger("Rum.Otlp");
        ResourceBuilder resource = ResourceBuilder
            .CreateDefault()
            .AddService(service, autoGenerateServiceInstanceId: false, serviceInstanceId: instance);
        OtlpExporterOptions metrics = To("metrics");
        _reader = new(new OtlpMetricExporter(metrics));
        _transientReader = new(new OtlpMetricExporter(metrics))
        {
            TemporalityPreference = MetricReaderTemporalityPreference.Delta,
        };
        (_metrics, _transientMetrics) = (ProviderOf(_reader), ProviderOf(_transientReader));
        _traces = Sdk.CreateTracerProviderBuilder()
            .SetResourceBuilder(resource)
            .AddSource(ControlTraces.Name)
            .AddProcessor(new BatchActivityExportProcessor(new OtlpTraceExporter(To("traces"))))
            .Build();
        _running = Task.Run(() => RunAsync(read));

        MeterProvider ProviderOf(MetricReader reader) =>
            Sdk.CreateMeterProviderBuilder()
                .SetResourceBuilder(resource)
                .AddMeter(service)
                // Meters are known by name, and a process may have several silos.
                .AddView(instrument => instrument.Meter.Scope == reader ? null : MetricStreamConfiguration.Drop)
                .AddReader(reader)
                .Build();

        HttpClient ClientOf(Uri address, string signal) =>
            new(new CollectorNews(address, signal, logger, _end.Token)) { Timeout = s_patience };

        OtlpExporterOptions To(string signal)
        {
            var address = new Uri($"{collector.AbsoluteUri.TrimEnd('/')}/v1/{signal}");
            HttpClient? client = null;
            return new OtlpExporterOptions
            {
                Endpoint = address,
                Protocol = OtlpExportProtocol.HttpProtobuf,
                HttpClientFactory = () => client ??= ClientOf(address, signal),
            };
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _end.CancelAfter(s_last);
        await _running;
        _traces.Dispose();
        _metrics.Dispose();
        _transientMetrics.Dispose();
        foreach (Family family in _families.Values)
            family.Dispose();
        _stop.Dispose();
        _end.Dispose();
    }

    private async Task RunAsync(Func<CancellationToken, Task<IReadOnlyList<(Metric Metric, long Value)>>> read)
    {
        using var timer = new PeriodicTimer(Pause);
        try
        {
            do
            {
                Report(await read(_stop.Token));
                _reader.Collect();
                _transientReader.Collect();
            } while (await timer.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The process ends.
        }
    }

    private void Report(IReadOnlyList<(Metric Metric, long Value)> metrics)
    {
        ILookup<string, (Metric Metric, long Value)> now = metrics.ToLookup(static one => one.Metric.Family);
        // Who leads the council no more says nothing of the cluster.
        foreach (string gone in _families.Keys.Where(name => !now.Contains(name)).ToArray())
        {
            Family family = _families[gone];
            family.Values = [];
            // A reader takes only so many meters in its life.
            if (family.Scope != _transientReader && _families.Remove(gone))
                family.Dispose();
        }
        foreach (IGrouping<string, (Metric Metric, long Value)> values in now)
        {
            Metric first = values.First().Metric;
            MetricReader reader = first is { IsCounter: false, Labels.Length: > 0 } ? _transientReader : _reader;
            if (!_families.TryGetValue(values.Key, out Family? family))
                _families.Add(values.Key, family = new Family(_service, reader, first));
            family.Values = [.. values.Select(static one => Measure(one.Metric, one.Value))];
        }
    }

    private static Measurement<long> Measure(Metric metric, long value) =>
        new(value, metric.AllLabels.Select(static it => KeyValuePair.Create(it.Name, (object?)it.Value)));

    // A meter of its own, since a meter alone can be given up.
    private sealed class Family : IDisposable
    {
        private readonly Meter _meter;

        public Family(string service, object scope, Metric first)
        {
            _meter = new Meter(new MeterOptions(service) { Scope = scope });
            if (first.IsCounter)
                _meter.CreateObservableCounter(first.Family, () => Values, first.Unit, first.Help);
            else
                _meter.CreateObservableGauge(first.Family, () => Values, first.Unit, first.Help);
        }

        public object? Scope => _meter.Scope;

        public Measurement<long>[] Values { get; set; } = [];

        public void Dispose()
        {
            Values = [];
            _meter.Dispose();
        }
    }
}
