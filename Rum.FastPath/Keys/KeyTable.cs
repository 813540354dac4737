using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;

namespace Rum.FastPath.Keys;

/// <summary>
/// A sealed driver's frame keys by number, and its peers by address. Strangers leave no trace here: anybody can send
/// from many addresses. One thread.
/// </summary>
internal sealed class KeyTable : IDisposable
{
    private readonly Dictionary<uint, FrameKey> _keys = [];
    private readonly Dictionary<PeerAddress, SealedPeer> _peers = [];
    private SealedPeer? _last;
    private long _added;

    public FrameKey? FindKey(uint number) => _keys.TryGetValue(number, out FrameKey? key) ? key : null;

    /// <summary>Takes a key over. False: its number is in use, and it is disposed of.</summary>
    public bool TryAdd(FrameKey key)
    {
        key.Serial = ++_added;
        if (_keys.TryAdd(key.Number, key))
            return true;
        key.Dispose();
        return false;
    }

    /// <summary>Erases a key that no peer uses.</summary>
    public void Remove(FrameKey key)
    {
        if (!key.IsErased)
            _keys.Remove(key.Number);
        key.Dispose();
    }

    public SealedPeer? FindPeer(PeerAddress address)
    {
        if (_last is { } last && last.Address == address)
            return last;
        return _peers.TryGetValue(address, out SealedPeer? peer) ? _last = peer : null;
    }

    /// <summary>The peer that knows its key by this number; looks through all.</summary>
    public SealedPeer? SearchPeer(uint theirs) => _peers.Values.FirstOrDefault(peer => peer.Key?.Theirs == theirs);

    public SealedPeer GetOrAddPeer(PeerAddress address) => FindPeer(address) ?? AddPeer(address);

    /// <summary>
    /// Erases expired, retired and revoked keys, and forgets peers with neither a key nor a private connection.
    /// </summary>
    public void Sweep(IDriver driver, SealPolicy policy, long nowNs)
    {
        foreach (FrameKey key in _keys.Values)
            if (key.IsExpired(nowNs) || !policy.Accepts(key))
                Remove(key);
        foreach (SealedPeer peer in _peers.Values)
        {
            if (peer.Key is { IsErased: true })
                peer.Key = null;
            // The client connects again and proves the key that it has now.
            if (peer.Proof is not null && !policy.Accepts(peer.Proof))
            {
                (driver as SharedMemoryServerDriver)?.HangUp(peer.Address);
                peer.Proof = null;
                peer.IsPlain = false;
            }
            if (peer.Key is null && (peer.Proof is null || !driver.Serves(peer.Address)))
                _peers.Remove(peer.Address);
        }
        _last = null;
    }

    /// <summary>Notes the peers whose latest handshake used a root key other than the newest.</summary>
    public void NoteOldKeys(ulong newestRoot, OldKeyUsers users, long nowNs)
    {
        foreach (SealedPeer peer in _peers.Values)
        {
            if (peer.Key is not { Initiated: false } key || key.Root == newestRoot)
                continue;
            string user =
                key.Tenant is not null ? $"tenant {key.Tenant.Name}"
                : key.Owner.IsSilos ? "holders of the root key file"
                : "operators";
            users.Note(user, (nowNs - peer.ReceivedNs) / 1_000_000);
        }
    }

    public void Dispose()
    {
        foreach (FrameKey key in _keys.Values)
            key.Dispose();
        _keys.Clear();
        _peers.Clear();
        _last = null;
    }

    private SealedPeer AddPeer(PeerAddress address) =>
        _last = _peers[address] = Memory.CacheLines.Apart(() => new SealedPeer(address));
}
