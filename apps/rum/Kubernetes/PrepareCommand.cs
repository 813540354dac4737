using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.Silo.Reporting;
using Rum.Silo.StateMachine;

namespace Rum.Cli.Kubernetes;

/// <summary><c>rum kubernetes prepare</c>: the Helm chart's hook before an installation or an upgrade.</summary>
internal static class PrepareCommand
{
    public static ExampleCommand Build(Option<string> account)
    {
        var set = new Argument<string>("stateful-set") { Description = "The name of the silos' StatefulSet" };
        var silos = new Option<uint>("--silos")
        {
            Description = "The number of silos after the change",
            HelpName = "n",
            Required = true,
        };
        var memory = new Option<string>("--memory")
        {
            Description = "The memory that each of them offers",
            HelpName = "size",
            Required = true,
        };
        var kvs = new Option<bool>("--kvs") { Description = "Also generate the password of rum-kvs" };
        var s3 = new Option<bool>("--s3") { Description = "Also generate the credentials of rum-s3" };
        var command = new ExampleCommand(
            "prepare",
            "Helm hook: generate the secrets that are missing, and refuse a size that the data does not fit into",
            "rum kubernetes prepare rum-silo --silos 3 --memory 4G"
        )
        {
            set,
            silos,
            memory,
            kvs,
            s3,
        };
        command.SetAction(
            (parsed, cancellation) =>
                KubernetesCommands.RunAsync(async () =>
                {
                    string size = parsed.GetRequiredValue(memory);
                    if (!ByteSize.TryParse(size, out long bytes))
                        throw new CommandFailedException(
                            ExitCode.Usage,
                            $"--memory: '{size}' is invalid; expected {ByteSize.Expected}"
                        );
                    int count = (int)Math.Min(parsed.GetValue(silos), ushort.MaxValue);
                    using KubernetesApi api = KubernetesApi.InCluster(parsed.GetRequiredValue(account));
                    var reader = new StatefulSetReader(api, parsed.GetRequiredValue(set));
                    JsonNode? running = await reader.ReadAsync(cancellation);
                    using var secrets = new ReleaseSecrets(api, cancellation);
                    await secrets.EnsureAsync(running is not null, parsed.GetValue(kvs), parsed.GetValue(s3));
                    if (running is null || !Shrinks(running, count, bytes))
                        return;
                    ProcessKeys.Use(secrets.RootKeyFile);
                    await CheckCapacityAsync(await reader.ListPodsAsync(cancellation), count, bytes, cancellation);
                })
        );
        return command;
    }

    private static bool Shrinks(JsonNode running, int silos, long memory) =>
        silos < StatefulSetReader.RangeOf(running).Replicas
        || KubernetesApi
            .Items(running["spec"]?["template"]?["spec"]?["containers"])
            .SelectMany(static container => KubernetesApi.Items(container["env"]))
            .Any(variable =>
                (string?)variable["name"] == "RUM_SILO_MEMORY"
                && ByteSize.TryParse((string?)variable["value"], out long before)
                && memory < before
            );

    private static async Task CheckCapacityAsync(
        IReadOnlyList<SiloPod> pods,
        int silos,
        long memory,
        CancellationToken cancellation
    )
    {
        string? objection;
        try
        {
            if (pods.Count == 0)
                throw new CommandFailedException(ExitCode.NoSilo, "no silo is running");
            using var council = new CommandCouncil(
                new([.. pods.Select(static pod => new IPEndPoint(pod.Address, Endpoint.DefaultPort))]),
                machines: null,
                cancellation
            );
            ClusterReport cluster = ReportMapper.Report((await council.AskAsync<StatusAnswer>(new Describe())).Status);
            List<SegmentInfo> segments = await council.ListAsync<SegmentsAnswer, SegmentInfo>(
                int.MaxValue,
                static after => new ListSegments(new SegmentId(after), CouncilMachine.ListMax),
                static answer => (answer.Segments, answer.More),
                static segment => segment.Id.Value
            );
            objection = ScaleDownCheck.Objection(cluster, segments, silos, memory);
        }
        catch (CommandFailedException e) when (e.ExitCode == ExitCode.NoSilo)
        {
            objection =
                $"the size of the data is unknown ({e.Message.Split('\n')[0].TrimEnd('.', ' ')}). "
                + "helm upgrade --no-hooks skips this check";
        }
        if (objection is not null)
            throw new CommandFailedException(ExitCode.Failed, $"refusing to scale down: {objection}");
    }
}
