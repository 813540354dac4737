using Rum.Core;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Agent;

/// <summary>What an agent keeps for one connection. The agent's thread.</summary>
internal sealed unsafe class AgentProgram(SharedMemoryConnection connection, int tag, uint user)
{
    private const int NoticeBits = 6;

    // What a silo's notice about this program's latest frames would repeat. A notice has no tag.
    private readonly uint[] _notices = new uint[1 << NoticeBits];
    private AgentWindow _reads,
        _others;

    public SharedMemoryConnection Connection => connection;

    public int Tag => tag;

    public uint User => user;

    /// <summary>Whether its ring has replies that it was not shown yet.</summary>
    public bool HasUnpublished { get; set; }

    public bool MaySend(long nowNs) => _reads.IsOpen(nowNs) & _others.IsOpen(nowNs);

    /// <summary>Counts a request; <paramref name="bytesMin"/> is what even the shortest payload counts for.</summary>
    public void Sent(FrameHeader* request, int bytesMin, long nowNs)
    {
        if (request->Type == FrameType.Read)
            _reads.Add(Math.Max(1L, ((ReadRequest*)request)->PageCount) * Layout.PageSize, nowNs);
        else
            _others.Add(request->Length == 0 ? Layout.PageSize : Math.Max(request->Length, bytesMin), nowNs);
    }

    public void Received(FrameHeader* reply, long nowNs)
    {
        if (reply->Type == FrameType.ReadAnswer)
            _reads.Remove(reply->Length == 0 ? Layout.PageSize : reply->Length, nowNs);
        else
            _others.Remove(
                (reply->Type == FrameType.WriteAnswer ? ((WriteReply*)reply)->PageCount : 1) * Layout.PageSize,
                nowNs
            );
    }

    public void ExpectNotice(uint about) => _notices[CellOf(about)] = about;

    public bool ExpectsNotice(uint about) => about != 0 && _notices[CellOf(about)] == about;

    private static uint CellOf(uint about) => (about * 0x9E3779B1) >> (32 - NoticeBits);
}
