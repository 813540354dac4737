using Rum.FastPath.Agent;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Frames;
using Rum.Transport.Tests.SharedMemory;

namespace Rum.Transport.Tests.Agent;

/// <summary>An agent on a <see cref="ScriptedPort"/>. The test polls it and owns its clock.</summary>
internal sealed unsafe class AgentBed : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<IDriver> _programs = [];
    private readonly RxFrame[] _frames = new RxFrame[64];

    public AgentBed(int connectionsMax = 64, PeerAddress? silo = null) =>
        Agent = new PortAgent(
            new AgentPort(Port, static peer => peer != ScriptedPort.Broadcast) { Silo = silo },
            AgentSocket.Listen(Path),
            connectionsMax
        );

    public string Path => _directory.File("agent.sock");

    public ScriptedPort Port { get; } = new();

    public PortAgent Agent { get; }

    public long NowNs { get; set; } = 1;

    /// <summary>Copies of the frames that were left for the port's owner.</summary>
    public List<byte[]> ForOwner { get; } = [];

    public static bool TrySend(IDriver program, byte[] frame, PeerAddress? to = null)
    {
        fixed (byte* start = frame)
        {
            var one = new TxFrame
            {
                Peer = to ?? ScriptedPort.Silo,
                Header = start,
                Payload = start + FrameHeader.Size,
                PayloadLength = frame.Length - FrameHeader.Size,
            };
            return program.Send([one]) == 1;
        }
    }

    public static void Send(IDriver program, byte[] frame, PeerAddress? to = null) =>
        Assert.True(TrySend(program, frame, to));

    public static List<byte[]> ReceiveAll(IDriver program)
    {
        var all = new List<byte[]>();
        var frames = new RxFrame[16];
        for (int count; (count = program.Receive(frames)) > 0; program.Release())
            foreach (RxFrame frame in frames[..count])
                all.Add(ScriptedPort.Copy(frame.Header, frame.Payload, frame.PayloadLength));
        return all;
    }

    public AgentDriver Join() => Join(() => AgentDriver.Connect(Path, 60_000));

    /// <summary>A program that is given its rings as they are, to write into.</summary>
    public SharedMemoryClientDriver JoinRaw() =>
        Join(() => SharedMemoryClientDriver.Connect(Path, 60_000, "agent", static _ => true, null));

    /// <summary>Polls often enough to empty every ring that may be emptied, and looks at the sockets.</summary>
    public void Run()
    {
        for (int i = 0; i < 100; i++)
            Poll();
        Agent.FinishWait();
    }

    public void Poll()
    {
        foreach (RxFrame frame in _frames.AsSpan(0, Agent.Poll(NowNs, _frames)))
            ForOwner.Add(ScriptedPort.Copy(frame.Header, frame.Payload, frame.PayloadLength));
        Port.Release();
    }

    public void Dispose()
    {
        _programs.ForEach(static program => program.Dispose());
        Agent.Dispose();
        _directory.Dispose();
    }

    private T Join<T>(Func<T> connect)
        where T : IDriver
    {
        Task<T> connecting = Task.Run(connect);
        while (!connecting.IsCompleted)
        {
            Agent.FinishWait();
            Thread.Yield();
        }
        T program = connecting.GetAwaiter().GetResult();
        _programs.Add(program);
        return program;
    }
}
