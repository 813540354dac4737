using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Rum.Cli.Commands;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Kubernetes;

/// <summary>
/// Delays the stop of a silo's pod until it loses nothing. Kubernetes sends the same signals for a restart and for a
/// scale-down, so the replica count tells them apart. It is read again at every step, because it may change meanwhile.
/// </summary>
/// <param name="reader">Null if this pod has no access to the API; it is then assumed to restart.</param>
/// <param name="service">The name of the silos' headless service.</param>
internal sealed class PodStop(StatefulSetReader? reader, CommandCouncil council, string name, int own, string service)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    // How long the first answer of the API server, or of the council, is awaited.
    private static readonly TimeSpan FirstAnswerTimeout = TimeSpan.FromSeconds(30);

    private ReplicaRange? _range;
    private IReadOnlyList<SiloPod> _pods = [];
    private bool _uninstalled,
        _draining;

    /// <summary>Returns when the silo may stop; fails after <paramref name="limit"/>.</summary>
    public async Task WaitAsync(TimeSpan limit, CancellationToken cancellation)
    {
        var waited = Stopwatch.StartNew();
        bool answered = false;
        Stopwatch? asking = null;
        for (string said = ""; ; await Task.Delay(Pause, cancellation))
        {
            string apiError = await RefreshAsync(cancellation);
            // Nothing returns that could take the pages, so all silos stop together and share the last snapshot.
            if (_uninstalled || (_range is { Replicas: 0 } && _pods.All(static it => it.Terminating)))
                return;
            string obstacle;
            try
            {
                if (reader is not null && _range is null && waited.Elapsed < FirstAnswerTimeout)
                {
                    obstacle = "the replica count is unknown";
                }
                else
                {
                    asking ??= Stopwatch.StartNew();
                    (obstacle, answered) = (await StepAsync(), true);
                }
            }
            catch (CommandFailedException e) when (answered || asking?.Elapsed < FirstAnswerTimeout)
            {
                obstacle = e.Message;
            }
            if (obstacle.Length == 0)
                return;
            obstacle += apiError;
            if (waited.Elapsed >= limit)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"silo {name} stops although it should wait: {obstacle}. Its last snapshot stays on its volume"
                );
            if (obstacle != said)
                Console.WriteLine(said = obstacle);
        }
    }

    // Keeps the last state that was read if the API fails, and returns the error.
    private async Task<string> RefreshAsync(CancellationToken cancellation)
    {
        if (reader is null)
            return "";
        try
        {
            ReplicaRange range = StatefulSetReader.RangeOf(await reader.ReadAsync(cancellation));
            _pods = await reader.ListPodsAsync(cancellation);
            _range = range;
            return "";
        }
        catch (KubernetesException e)
        {
            // Uninstalling deletes the Role with everything else. A wrong Role alone must not let all silos stop.
            _uninstalled = e.Denied && !await ServiceExistsAsync(cancellation);
            return $" ({e.Message})";
        }
    }

    private async Task<bool> ServiceExistsAsync(CancellationToken cancellation)
    {
        try
        {
            _ = await Dns.GetHostAddressesAsync(service, cancellation);
            return true;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode is not (SocketError.HostNotFound or SocketError.NoData);
        }
    }

    // Returns what the silo waits for; empty if it may stop.
    private async Task<string> StepAsync()
    {
        ClusterStatus status = (await council.AskAsync<StatusAnswer>(new Describe())).Status;
        MemberStatus? silo = status.Members.FirstOrDefault(it => it.Member.Name == name);
        if (silo is null or { Member.State: MemberState.Left })
            return "";
        if (_range is { Replicas: > 0 } range && !range.Contains(own))
            return await DrainAsync(status, silo.Member);
        if (_draining)
        {
            // The StatefulSet was scaled up again.
            await council.DecideAsync(new Drain(silo.Member.Id, On: false), accepted: RumError.UnknownSilo);
            _draining = false;
        }
        // No wait gives the only silo another copy.
        if (_range is { Replicas: 1 } && status.Members.All(it => it == silo || it.Member.State == MemberState.Left))
            return "";
        string objection = await SiloMemberCommands.AskPermitAsync(council, name);
        // Two silos have one voter, which never gets a permit. Its pages are safe if that is the only objection.
        bool onlyVoter = _range is { Replicas: 2 } && objection == StopPermit.QuorumObjection;
        return onlyVoter && _pods.All(it => it.Ordinal == own || !it.Terminating) ? "" : objection;
    }

    private async Task<string> DrainAsync(ClusterStatus status, Member silo)
    {
        _draining = true;
        if (silo.State == MemberState.Up)
        {
            var drain = new CommandRequest(default, new Drain(silo.Id, On: true));
            Result result = (await council.AskAsync<CommandAnswer>(drain)).Result;
            if (result.Error != RumError.None)
                return result.Message;
        }
        ClusterReport cluster = ReportMapper.Report(status);
        string problem = Problems.Drain(cluster, cluster.Silos.Single(it => it.Id == silo.Id.Value));
        return problem.Length > 0 ? problem.TrimEnd('.') : "its pages are moving to the other silos";
    }
}
