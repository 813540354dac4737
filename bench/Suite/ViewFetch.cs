using System.Diagnostics;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;

namespace Rum.Bench;

/// <summary>
/// Shows that a real client gets the view of a made-up cluster: a silo's own control plane and socket answer for a
/// state machine whose silos exist nowhere, a client asks over the loopback as programs do.
/// </summary>
internal sealed class ViewFetch(CouncilMachine machine) : ICouncil, IRequestCarrier
{
    private const int Repeats = 5;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public string Trouble => "";

    /// <summary>
    /// The median time until the client has read the view, ms. The first time the silo also writes it down, for all who
    /// ask later.
    /// </summary>
    public static async Task<double> MeasureAsync(CouncilMachine machine)
    {
        var council = new ViewFetch(machine);
        using var plane = new ControlPlane(
            new PlaneState(null, council, NullLogger.Instance),
            static () => "",
            NullLogger.Instance
        )
        {
            Map = static () => null,
        };
        UdpDriver driver = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        IPEndPoint address = driver.LocalEndPoint;
        var pool = new PagePool(
            new PagePoolOptions
            {
                CapacityBytes = 0,
                ReserveFrames = 1,
                SegmentsMax = 1,
                ExtentsMax = 1,
            }
        );
        var server = new PageServer(new Incarnation(1), pool, [driver], plane);
        using var thread = new PageServerThread(server, static defect => throw new BenchException(defect.Message));
        plane.Start(server, council);
        using var client = new RemoteCouncil(address, Patience);
        double[] times = new double[Repeats];
        for (int i = 0; i < Repeats; i++)
        {
            var clock = Stopwatch.StartNew();
            CouncilAnswer answer = await client.AskAsync(new GetView(0), default);
            times[i] = clock.Elapsed.TotalMilliseconds;
            if (
                answer is not ViewAnswer { View: { } view }
                || view.Members.Count != machine.View.Members.Count
                || view.Shards.Count != machine.View.Shards.Count
            )
                throw new BenchException($"the client did not get the view: {answer.Message} ({answer.Error})");
        }
        Array.Sort(times);
        return times[Repeats / 2];
    }

    /// <inheritdoc/>
    public Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation) =>
        Task.FromResult(machine.Query(request));

    /// <inheritdoc/>
    public void Carry(CouncilRequest request, Action<CouncilAnswer?> answer) => answer(null);
}
