using System.CommandLine;
using System.Net;
using System.Runtime.InteropServices;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.FastPath.Drivers.Dpdk;
using Rum.Silo.Reporting;

namespace Rum.Cli.Doctor;

/// <summary><c>rum doctor</c>.</summary>
internal static class DoctorCommand
{
    public static Command Build()
    {
        var command = new ExampleCommand(
            "doctor",
            "Diagnose this machine and the cluster, and print the commands that fix each problem. "
                + "Changes nothing. Exits with 1 if something does not work.",
            "rum doctor",
            "rum doctor --machines machines.csv"
        );
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                bool named =
                    parsed.GetValue(options.Silo) is not null
                    || parsed.GetValue(options.Machines) is not null
                    || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("RUM_MACHINES"));
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                (IReadOnlyList<CheckResult> ofCluster, ClusterReport? cluster) = await ClusterCheck.RunAsync(
                    council,
                    named,
                    cancellation
                );
                IPAddress[] silos =
                [
                    .. (cluster?.Silos ?? [])
                        .Where(static silo => silo.State != "left")
                        .Select(static silo =>
                            IPEndPoint.TryParse(silo.Endpoint, out IPEndPoint? at) ? at.Address : IPAddress.None
                        ),
                ];
                CheckResult[] all =
                [
                    new(
                        "program",
                        CheckState.Good,
                        $"rum {ClusterCheck.Version} on {RuntimeInformation.FrameworkDescription}"
                    ),
                    .. MachineCheck.Here().Run(silos),
                    Dpdk(),
                    .. ofCluster.Select(it => WithOptions(it, options.Repeat(parsed))),
                ];
                bool good = true;
                if (parsed.GetValue(options.Json))
                {
                    Report.Json(
                        [
                            .. all.Select(static one => new CheckReport(
                                one.Point,
                                one.State.ToString().ToLowerInvariant(),
                                one.Found,
                                one.Fixes
                            )),
                        ],
                        ReportJson.Default.IReadOnlyListCheckReport
                    );
                    good = all.All(static one => one.State != CheckState.Bad);
                }
                else
                {
                    foreach (CheckResult one in all)
                        good &= CheckLines.Print(one);
                }
                return good ? ExitCode.Ok : ExitCode.Failed;
            }
        );
        return command;
    }

    // Only who asks for that transport needs it.
    private static CheckResult Dpdk()
    {
        CheckResult library = HostCheck.Library();
        // An installation has this script instead of a Makefile.
        string rebuild = Path.GetFullPath("../../share/rum/dpdk/rebuild", AppContext.BaseDirectory);
        return library.State == CheckState.Good
            ? new CheckResult(
                "DPDK",
                CheckState.Good,
                $"{library.Found}; rum dpdk check also checks NICs and huge pages"
            )
            : new CheckResult(
                "DPDK",
                CheckState.Note,
                $"{library.Found}; only --transport dpdk needs it",
                File.Exists(rebuild) ? [$"install DPDK with its headers, then: sudo {rebuild}"] : library.Fixes
            );
    }

    private static CheckResult WithOptions(CheckResult result, string options) =>
        new(
            result.Point,
            result.State,
            Core.Council.Advice.WithOptions(result.Found, options),
            [.. result.Fixes.Select(fix => Core.Council.Advice.WithOptions(fix, options))]
        );
}
