using System.CommandLine;
using System.Globalization;
using System.Net;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.FastPath.Keys;
using Rum.Silo;
using Rum.Silo.Storage;

namespace Rum.Cli.Kubernetes;

/// <summary>
/// <c>rum kubernetes</c>: the commands that the manifests run in pods. They read the pod's name and address from the
/// silo's variables.
/// </summary>
internal static class KubernetesCommands
{
    private const int HttpPortOffset = 80;

    public static Command Build()
    {
        var account = new Option<string>("--service-account")
        {
            Description = "The directory with the service account's token",
            HelpName = "directory",
            DefaultValueFactory = static _ => KubernetesApi.AccountDirectory,
            Recursive = true,
        };
        return new Command("kubernetes", "Commands that the Kubernetes manifests and the Helm chart run in pods")
        {
            account,
            BuildInit(account),
            BuildPreStop(account),
            PrepareCommand.Build(account),
        };
    }

    /// <summary>Runs a command's work, and reports expected errors without a stack trace.</summary>
    public static async Task RunAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
            when (e is KubernetesException or KeyFileException or SiloStartException or CouncilStoreException)
        {
            throw new CommandFailedException(ExitCode.Failed, e.Message);
        }
    }

    private static ExampleCommand BuildInit(Option<string> account)
    {
        var data = new Option<string>("--data")
        {
            Description = "The silo's data directory",
            HelpName = "directory",
            Required = true,
        };
        var copies = new Option<int>("--copies")
        {
            Description = "Default number of copies of each page; at most the number of replicas is used",
            HelpName = "n",
            DefaultValueFactory = static _ => 2,
        };
        var more = new Argument<string[]>("options") { Description = "After --: further options of rum cluster init" };
        var command = new ExampleCommand(
            "init",
            "Init container: if the volume is empty, wait until there is a cluster to join. The first pod creates "
                + "the cluster once every replica has reported an empty volume",
            "rum kubernetes init --data /var/lib/rum --copies 2 -- --across-racks"
        )
        {
            data,
            copies,
            more,
        };
        command.SetAction(
            (parsed, _) =>
                RunAsync(async () =>
                {
                    int wanted = parsed.GetValue(copies);
                    if (wanted is < 1 or > SiloSet.Max)
                        throw new CommandFailedException(
                            ExitCode.Usage,
                            $"--copies {wanted}: must be from 1 to {SiloSet.Max}"
                        );
                    string directory = parsed.GetRequiredValue(data);
                    if (CouncilStore.Exists(directory))
                        return;
                    if (await WaitAsync(parsed.GetRequiredValue(account)) is { } replicas)
                        Create(directory, wanted, replicas, parsed.GetValue(more) ?? []);
                })
        );
        return command;
    }

    private static async Task<int?> WaitAsync(string account)
    {
        // The first process of a container ignores a signal that it has no handler for.
        using var stop = new StopSignals();
        (_, string set, int ordinal, IPEndPoint self) = ReadPod();
        using KubernetesApi api = KubernetesApi.InCluster(account);
        using var wait = new EmptyVolumeWait(api, set, ordinal, new(self.Address, self.Port + HttpPortOffset));
        try
        {
            return await wait.RunAsync(stop.Token);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            throw new CommandFailedException(ExitCode.Interrupted, "stopped before there was a cluster");
        }
    }

    private static void Create(string directory, int wanted, int replicas, string[] options)
    {
        int copies = Math.Min(wanted, replicas);
        // One silo has one copy, which rises to two by itself.
        bool rises = (copies, wanted) is (1, 2);
        if (copies < wanted && !rises)
            Console.WriteLine(
                $"{wanted} copies need {wanted} silos, so the default is {copies}. After scaling up, run: "
                    + $"rum cluster copies {wanted}"
            );
        // --security none only keeps the command from generating a key: the silos get theirs from a secret.
        ParseResult init = ClusterCommands
            .Build()
            .Parse([
                "init",
                "--data",
                directory,
                .. rises ? [] : (string[])["--copies", copies.ToString(CultureInfo.InvariantCulture)],
                "--security",
                "none",
                "--json",
                .. options,
            ]);
        if (init.Errors.Count > 0)
            throw new CommandFailedException(ExitCode.Usage, $"rum cluster init: {init.Errors[0].Message}");
        init.Invoke(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }

    private static ExampleCommand BuildPreStop(Option<string> account)
    {
        Option<string> limit = WaitLimit.NewOption();
        var service = new Option<string>("--service")
        {
            Description = "The silos' headless service",
            HelpName = "name",
            DefaultValueFactory = static _ => "rum-silos",
        };
        var command = new ExampleCommand(
            "pre-stop",
            "preStop hook: drain the silo if its pod is scaled away; otherwise wait as rum silo wait does",
            "rum kubernetes pre-stop --for 14m"
        )
        {
            limit,
            service,
        };
        command.SetAction(
            (parsed, cancellation) =>
                RunAsync(async () =>
                {
                    TimeSpan timeout = WaitLimit.Read(parsed, limit);
                    (string name, string set, int ordinal, IPEndPoint self) = ReadPod();
                    ProcessKeys.Use(Environment.GetEnvironmentVariable(ProcessKeys.Variable), [self]);
                    // The pod's own silo knows the leader, also when DNS is stale.
                    using var council = new CommandCouncil(new([self]), machines: null, cancellation);
                    using KubernetesApi? api = TryConnect(parsed.GetRequiredValue(account));
                    StatefulSetReader? reader = api is null ? null : new StatefulSetReader(api, set);
                    await new PodStop(reader, council, name, ordinal, parsed.GetRequiredValue(service)).WaitAsync(
                        timeout,
                        cancellation
                    );
                    Console.WriteLine($"silo {name} may stop");
                })
        );
        return command;
    }

    // A hook that fails lets the pod stop at once, which is worse than waiting for a permit.
    private static KubernetesApi? TryConnect(string account)
    {
        try
        {
            return KubernetesApi.InCluster(account);
        }
        catch (KubernetesException e)
        {
            Console.WriteLine($"{e.Message}. Assuming that the pod restarts");
            return null;
        }
    }

    private static (string Name, string Set, int Ordinal, IPEndPoint Self) ReadPod()
    {
        string name = Environment.GetEnvironmentVariable("RUM_SILO_NAME") ?? "";
        if (!StatefulSetReader.TrySplit(name, out string set, out int ordinal))
            throw new CommandFailedException(
                ExitCode.Usage,
                $"RUM_SILO_NAME is '{name}'; set it to the name of a StatefulSet's pod, such as rum-silo-0"
            );
        string address = Environment.GetEnvironmentVariable("RUM_SILO_SELF") ?? "";
        return Endpoint.TryParse(address, Endpoint.DefaultPort, out IPEndPoint self, out string error, out _)
            ? (name, set, ordinal, self)
            : throw new CommandFailedException(ExitCode.Usage, $"RUM_SILO_SELF: {error}; set it to the pod's address");
    }
}
