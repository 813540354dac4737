using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;

namespace Rum.Cli.Kubernetes;

/// <summary>The pods that a StatefulSet asks for.</summary>
/// <param name="First">The lowest ordinal.</param>
/// <param name="Replicas">How many; 0 also if the StatefulSet is deleted.</param>
internal sealed record ReplicaRange(int First, int Replicas)
{
    public IEnumerable<int> Ordinals => Enumerable.Range(First, Replicas);

    public bool Contains(int ordinal) => ordinal >= First && ordinal - First < Replicas;
}

/// <summary>A pod of the StatefulSet that has an address.</summary>
internal sealed record SiloPod(int Ordinal, IPAddress Address, bool Terminating);

/// <summary>
/// Reads the silos' StatefulSet, pods and volume claims. Addresses come from the API, because DNS may be stale.
/// </summary>
internal sealed class StatefulSetReader(KubernetesApi api, string name)
{
    /// <summary>Splits a name such as rum-silo-2.</summary>
    public static bool TrySplit(string pod, out string set, out int ordinal)
    {
        int dash = pod.LastIndexOf('-');
        set = pod[..Math.Max(dash, 0)];
        return int.TryParse(pod.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ordinal)
            && dash > 0;
    }

    /// <summary>The StatefulSet; null if it is deleted.</summary>
    public async Task<JsonNode?> ReadAsync(CancellationToken cancellation) =>
        await api.GetAsync("apis/apps/v1", $"statefulsets/{name}", cancellation) is { } set
        && set["metadata"]?["deletionTimestamp"] is null
            ? set
            : null;

    public static ReplicaRange RangeOf(JsonNode? set) =>
        new((int?)set?["spec"]?["ordinals"]?["start"] ?? 0, (int?)set?["spec"]?["replicas"] ?? 0);

    public async Task<IReadOnlyList<SiloPod>> ListPodsAsync(CancellationToken cancellation) =>
        [
            .. (
                from slice in await api.ListAsync(
                    "apis/discovery.k8s.io/v1",
                    "endpointslices?labelSelector=service.kubernetes.io/headless",
                    cancellation
                )
                from endpoint in KubernetesApi.Items(slice["endpoints"])
                let ordinal = OrdinalOf((string?)endpoint["targetRef"]?["name"], name)
                where ordinal >= 0
                select new SiloPod(
                    ordinal,
                    IPAddress.Parse((string)endpoint["addresses"]![0]!),
                    (bool?)endpoint["conditions"]?["terminating"] ?? false
                )
            ).Distinct(),
        ];

    /// <summary>The ordinals that have a volume claim, also those whose pods were scaled away.</summary>
    public async Task<IReadOnlyList<(int Ordinal, string Claim)>> ListClaimsAsync(
        JsonNode set,
        CancellationToken cancellation
    ) =>
        [
            .. from claim in await api.ListAsync("api/v1", "persistentvolumeclaims", cancellation)
            let claimName = (string)claim["metadata"]!["name"]!
            from template in KubernetesApi.Items(set["spec"]?["volumeClaimTemplates"])
            let ordinal = OrdinalOf(claimName, $"{template["metadata"]?["name"]}-{name}")
            where ordinal >= 0
            select (ordinal, claimName),
        ];

    private static int OrdinalOf(string? text, string prefix) =>
        text is not null && TrySplit(text, out string before, out int ordinal) && before == prefix ? ordinal : -1;
}
