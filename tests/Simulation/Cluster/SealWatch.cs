using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.Simulation.Client;
using Rum.Simulation.Pages;

namespace Rum.Simulation.Cluster;

/// <summary>
/// Has every frame of a run sealed, and looks at both sides of it: on the wire no packet number of a key may come twice
/// from its sender, and above it no frame. The network doubles frames often enough.
/// </summary>
internal sealed unsafe class SealWatch
{
    private static readonly ClusterKeys Keys = DrawKeys();

    private readonly HashSet<(PeerAddress To, uint Key, ulong Number)> _numbers = [];
    private readonly HashSet<(ulong, ulong)> _taken = [];
    private readonly World _world;
    private readonly SealDefect _defect;
    private readonly Random _random;

    public SealWatch(World world, SealDefect defect)
    {
        // Chances of its own, so that the rest of a run is as it is without keys.
        (_world, _defect, _random) = (world, defect, new Random(world.Seed));
        world.Seals = (endpoint, answers) =>
            new Taken(
                this,
                new SealedDriver(
                    new Wire(this, endpoint),
                    Keys,
                    new SealedDriverOptions
                    {
                        Answers = answers,
                        AnswersAside = false,
                        ClockNs = () => _world.NowNs,
                        Random = _random.NextBytes,
                        Defect = _defect,
                    }
                )
            );
    }

    private static ClusterKeys DrawKeys()
    {
        string path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        ClusterKeys.Create(path);
        try
        {
            return ClusterKeys.Read(path);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private abstract class Watched(IDriver inner) : IDriver
    {
        public DriverTraits Traits => inner.Traits;

        public int WaitDescriptor => inner.WaitDescriptor;

        public DriverCounters Counters => inner.Counters;

        public virtual int Send(ReadOnlySpan<TxFrame> frames) => inner.Send(frames);

        public virtual int Receive(Span<RxFrame> frames) => inner.Receive(frames);

        public void Release() => inner.Release();

        public bool PrepareWait() => inner.PrepareWait();

        public void FinishWait() => inner.FinishWait();

        public void Look() => inner.Look();

        public void Dispose() => inner.Dispose();
    }

    private sealed class Wire(SealWatch watch, IDriver inner) : Watched(inner)
    {
        public override int Send(ReadOnlySpan<TxFrame> frames)
        {
            int sent = base.Send(frames);
            foreach (ref readonly TxFrame frame in frames[..sent])
            {
                var header = (FrameHeader*)frame.Header;
                if (
                    header->Type is FrameType.Keys or FrameType.KeysAnswer
                    || *(PieceHeader*)header is { IsPiece: true, Index: > 0 }
                )
                    continue;
                if (header->Type == PieceHeader.PieceType)
                    header = (FrameHeader*)(frame.Header + PieceHeader.Size);
                if ((header->Flags & FrameFlags.Encrypted) == 0)
                    throw new SimulationException($"a {header->Type} goes without a seal");
                if (!watch._numbers.Add((frame.Peer, header->Crc, header->PacketNumber)))
                    throw new SimulationException(
                        $"two frames are sealed under one packet number: {header->PacketNumber}"
                    );
            }
            return sent;
        }
    }

    private sealed class Taken(SealWatch watch, IDriver inner) : Watched(inner)
    {
        public override int Receive(Span<RxFrame> frames)
        {
            int count = base.Receive(frames);
            foreach (ref readonly RxFrame frame in frames[..count])
            {
                var header = (FrameHeader*)frame.Header;
                if (!watch._taken.Add((header->TagLow, header->TagHigh)))
                    throw new SimulationException($"a sealed {header->Type} is taken twice");
            }
            return count;
        }
    }
}
