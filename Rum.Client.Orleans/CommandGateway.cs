using System.Net;
using System.Security.Cryptography;
using System.Threading.Channels;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.FastPath.Server;
using Rum.Grains.Carrying;

namespace Rum;

/// <summary>
/// Takes the control frames of librum.so in this very process at a port of the loopback, and carries the commands in
/// them out as grain calls. A command that no grain answers in time goes to the silos over UDP.
/// </summary>
internal sealed class CommandGateway : IControlSink, IAsyncDisposable
{
    private const int OutstandingMax = 1024;

    // After a grain call has timed out, commands go to the silos for so long.
    private const long BypassMs = 5000;
    private static readonly TimeSpan GrainPatience = TimeSpan.FromSeconds(1);

    private readonly Channel<ControlRequest> _requests = Channel.CreateBounded<ControlRequest>(
        new BoundedChannelOptions(OutstandingMax) { SingleReader = true }
    );
    private readonly CancellationTokenSource _stop = new();
    private readonly ControlMemory _memory = new();
    private readonly GrainCalls _calls;
    private readonly ControlServer _server;
    private readonly CouncilAsker _silos;
    private readonly Task _pump;
    private long _bypassUntilMs;

    public CommandGateway(GrainCalls calls, IEnumerable<IPEndPoint> silos)
    {
        _calls = calls;
        _silos = new CouncilAsker(new SiloAddresses(silos));
        UdpDriver driver = UdpDriver.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        Address = driver.LocalEndPoint;
        _server = new ControlServer(
            new Incarnation(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)) | 1),
            driver,
            this
        );
        _pump = Task.Run(PumpAsync);
    }

    /// <summary>Where it listens.</summary>
    public IPEndPoint Address { get; }

    /// <inheritdoc/>
    public bool TryAccept(ControlRequest request) => _requests.Writer.TryWrite(request);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _requests.Writer.TryComplete();
        await _stop.CancelAsync().ConfigureAwait(false);
        await _pump.ConfigureAwait(false);
        _server.Dispose();
        _silos.Dispose();
    }

    private async Task PumpAsync()
    {
        await foreach (ControlRequest request in _requests.Reader.ReadAllAsync().ConfigureAwait(false))
        {
            if (
                !RequestCodec.TryDecode(request.Payload, out CouncilRequest? decoded)
                || decoded is not (CommandRequest or ListNames or ShowSegment)
            )
            {
                Answer(
                    request,
                    new CouncilAnswer(
                        RumError.InvalidArgument,
                        "this gateway does not forward this request; send it to a silo",
                        0,
                        0
                    )
                );
            }
            else if (_memory.TryBegin(request, out CouncilAnswer? known))
            {
                _ = CarryAsync(request, decoded);
            }
            else if (known is not null)
            {
                Answer(request, known);
            }
        }
    }

    private async Task CarryAsync(ControlRequest request, CouncilRequest decoded)
    {
        CouncilAnswer? answer = null;
        try
        {
            var command = decoded as CommandRequest;
            answer = (command is null ? null : await TryGrainsAsync(command).ConfigureAwait(false))
                ?? await _silos
                    .AskAsync(decoded, command?.Id.Session ?? default, request.Generation, _stop.Token)
                    .ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The gateway is being disposed.
        }
        // Without an answer librum.so asks again, and says Unavailable to its program when that goes on for too long.
        _memory.End(request, answer);
        if (answer is not null)
            Answer(request, answer);
    }

    private async Task<CouncilAnswer?> TryGrainsAsync(CommandRequest command)
    {
        // Clients have no grain calls for these. A silo takes a publication to its grain.
        if (
            command.Command is CloneCommand or VersionCommand
            || Environment.TickCount64 < Volatile.Read(ref _bypassUntilMs)
        )
            return null;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        patience.CancelAfter(GrainPatience);
        try
        {
            return await _calls.DecideAsync(command.Id, command.Command, patience.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is GrainsUnreachableException or OperationCanceledException or ArgumentException)
        {
            Volatile.Write(ref _bypassUntilMs, Environment.TickCount64 + BypassMs);
            return null;
        }
    }

    private void Answer(ControlRequest request, CouncilAnswer answer)
    {
        byte[] buffer = new byte[FrameCodec.ControlMessageBytesMax];
        int length = AnswerCodec.Encode(buffer, answer);
        if (length >= 0 && !_stop.IsCancellationRequested)
            _server.Answer(request, answer.Error, buffer.AsSpan(0, length));
    }
}
