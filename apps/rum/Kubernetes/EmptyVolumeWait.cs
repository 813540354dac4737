using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Silo.Http;

namespace Rum.Cli.Kubernetes;

/// <summary>
/// The wait of a pod whose volume is empty. It answers the silo's readiness probe with that fact, and probes the other
/// pods, until <see cref="CreationRule"/> lets it join or create a cluster.
/// </summary>
internal sealed class EmptyVolumeWait(KubernetesApi api, string set, int own, IPEndPoint http) : IDisposable
{
    private const string ReadyPath = "/health/ready";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500),
        ProbeTimeout = TimeSpan.FromSeconds(2);

    private readonly StatefulSetReader _reader = new(api, set);
    private readonly HttpClient _probes = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = ProbeTimeout };

    /// <summary>The number of replicas if this pod is to create the cluster; null if it is to join.</summary>
    public async Task<int?> RunAsync(CancellationToken stop)
    {
        await using var endpoint = new WebPages(
            http,
            token: "",
            app =>
                app.MapGet(ReadyPath, () =>
                    Results.Text(EmptyAnswer(own), statusCode: StatusCodes.Status503ServiceUnavailable)
                ),
            NullLoggerFactory.Instance,
            restsAfter: TimeSpan.FromMinutes(1)
        );
        await endpoint.StartAsync(stop);
        for (string said = ""; ; await Task.Delay(Pause, stop))
        {
            string why;
            try
            {
                (CreationStep step, why, int replicas) = await LookAsync(stop);
                if (step != CreationStep.Wait)
                    return step == CreationStep.Create ? replicas : null;
            }
            catch (KubernetesException e)
            {
                why = $"{e.Message}; retrying";
            }
            if (why != said)
                Console.WriteLine(said = why);
        }
    }

    public void Dispose() => _probes.Dispose();

    // The claims are listed last: a scale-up during the probes then shows as a claim that no replica has answered for.
    private async Task<(CreationStep, string, int)> LookAsync(CancellationToken stop)
    {
        JsonNode definition = await _reader.ReadAsync(stop)
            ?? throw new KubernetesException($"the StatefulSet {set} does not exist");
        ReplicaRange range = StatefulSetReader.RangeOf(definition);
        // A terminating pod may be the last of an earlier installation.
        IEnumerable<SiloPod> others = (await _reader.ListPodsAsync(stop)).Where(it =>
            it.Ordinal != own && !it.Terminating
        );
        var answers = (await Task.WhenAll(others.Select(async it => (it.Ordinal, Answer: await ProbeAsync(it, stop)))))
            .GroupBy(static it => it.Ordinal, static it => it.Answer)
            .ToDictionary(static it => it.Key, static it => it.Max());
        (CreationStep step, string why) = CreationRule.Decide(
            set,
            own,
            range,
            answers,
            own == range.First ? await _reader.ListClaimsAsync(definition, stop) : []
        );
        return (step, why, range.Replicas);
    }

    private async Task<PodAnswer> ProbeAsync(SiloPod pod, CancellationToken stop)
    {
        try
        {
            using HttpResponseMessage response = await _probes.GetAsync(
                new Uri($"http://{new IPEndPoint(pod.Address, http.Port)}{ReadyPath}"),
                stop
            );
            return response.IsSuccessStatusCode ? PodAnswer.Ready
                : await response.Content.ReadAsStringAsync(stop) == EmptyAnswer(pod.Ordinal) ? PodAnswer.Empty
                : PodAnswer.Unknown;
        }
        catch (Exception e)
            when (e is HttpRequestException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            return PodAnswer.Unknown;
        }
    }

    // It names the pod, because an address may have passed to another one.
    private string EmptyAnswer(int ordinal) => $"not ready: the volume of {set}-{ordinal} holds no cluster\n";
}
