using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// Reads for copies that wait for their turn, in order. Bounded: who finds no room asks again, as after a lost frame.
/// </summary>
internal sealed unsafe class CopyQueue
{
    /// <summary>All that sixteen learners have under way at once.</summary>
    public const int Capacity = 16 * Learner.Requests;

    private readonly (ReadRequest Request, PeerAddress Peer)[] _waiting = new (ReadRequest, PeerAddress)[Capacity];
    private int _first;

    public int Count { get; private set; }

    /// <summary>
    /// False: there is no room. One that waits already isn't taken twice: a silo that lets copies wait would otherwise
    /// be asked for ever more.
    /// </summary>
    public bool TryAdd(ReadRequest* request, PeerAddress peer)
    {
        if ((request->Header.Flags & FrameFlags.Resend) != 0 && Waits(request))
            return true;
        if (Count == Capacity)
            return false;
        _waiting[(_first + Count++) % Capacity] = (*request, peer);
        return true;
    }

    /// <summary>The next one, which stays.</summary>
    public ref readonly (ReadRequest Request, PeerAddress Peer) First => ref _waiting[_first];

    /// <summary>The first so many pages of the next one are done with.</summary>
    public void Advance(int pages)
    {
        ref ReadRequest request = ref _waiting[_first].Request;
        request.FirstPage += (ulong)pages;
        request.PageCount -= (ushort)pages;
        if (request.PageCount > 0)
            return;
        _first = (_first + 1) % Capacity;
        Count--;
    }

    private bool Waits(ReadRequest* request)
    {
        for (int i = 0; i < Count; i++)
        {
            ref readonly ReadRequest other = ref _waiting[(_first + i) % Capacity].Request;
            if (
                other.Header.Session == request->Header.Session
                && other.RequestSlot == request->RequestSlot
                && other.RequestCounter == request->RequestCounter
                && request->FirstPage - other.FirstPage < other.PageCount
            )
                return true;
        }
        return false;
    }
}
