using System.CommandLine;
using Rum.Cli.Agent;
using Rum.Cli.Commands;
using Rum.Cli.Demo;
using Rum.Cli.Disks;
using Rum.Cli.Doctor;
using Rum.Cli.Files;
using Rum.Cli.Kubernetes;
using Rum.Cli.Maps;
using Rum.Cli.Output;
using Rum.Cli.Snapshots;
using Rum.Cli.Top;

namespace Rum.Cli;

/// <summary>The command line as a whole.</summary>
internal static class RumCommand
{
    private const string Commonest = """
        rum: remote memory for your programs

          rum silo run --dev          start a local silo (memory server) for development
          rum run -- PROGRAM ...      run an unmodified program on remote memory
          rum mount NAME PATH         mount a directory that is stored on the silos
          rum demo                    run a program on more memory than its cache holds
          rum status                  show the cluster's silos, capacity and problems
          rum segment list            list the allocated segments
          rum stats                   show every silo's counters

        List all commands with rum --help, or describe one with rum segment list --help
        """;

    public static Task<int> RunAsync(string[] args) => CommandLineRunner.RunAsync("rum", Build(), args);

    internal static RootCommand Build()
    {
        var root = new RootCommand(
            "RUM gives programs remote memory: silos (memory servers) store the pages, and programs "
                + "fetch them on demand."
        )
        {
            SiloCommands.Build(),
            ClusterCommands.Build(),
            KeyCommands.Build(),
            TenantCommands.Build(),
            RecoverCommand.Build(),
            StatusCommands.BuildStatus(),
            StatusCommands.BuildStats(),
            TopCommand.Build(),
            DoctorCommand.Build(),
            HealthCommand.Build(),
            SegmentCommands.Build(),
            SessionCommands.Build(),
            GrantCommands.BuildGrant(),
            GrantCommands.BuildRevoke(),
            GrantCommands.BuildList(),
            SnapshotCommands.Build(),
            FileCommands.Build(),
            MountCommands.BuildMount(),
            MountCommands.BuildUnmount(),
            PublishCommand.Build(),
            MapCommands.Build(),
            RunCommand.Build(),
            DiskCommands.Build(),
            SwapCommands.Build(),
            DemoCommand.Build(),
            ClusterBench.Build(),
            DpdkCommands.Build(),
            AgentCommand.Build(),
            KubernetesCommands.Build(),
        };
        root.SetAction(_ => Console.WriteLine(Commonest));
        ExamplesHelp.AddTo(root);
        return root;
    }
}
