using Rum.Core.Council;
using Rum.Silo.StateMachine;
using Rum.Silo.Storage;

namespace Rum.Silo.Council;

/// <content>
/// A seat whose disk fails is silent: it promises, accepts and leads nothing. When the disk can be written again it
/// begins anew from what is there, as after a restart: what was only in memory has never been a vote
/// (docs/internals/consensus.md).
/// </content>
internal sealed partial class CouncilLeader
{
    private const long FileCheckNs = 1_000_000_000;

    private long _fileCheckDueNs;

    private void FallSilent(CouncilStoreException disk)
    {
        int seats = _seat.Machine.Council.Count;
        (Leadership, CouncilMachine Machine)? lastLed = _following?.LastLed;
        if (!_seat.IsOnlySeat)
            lastLed = null;
        else if (_leadership is { Leads: true } leads)
            lastLed = (leads, _seat.Machine);
        // It was back, and fails again before it led: what is on the disk may lack the last decree.
        else if (lastLed is { } before)
            _seat.Adopt(before.Machine);
        _seat.Log.LogSilenced(
            disk.Message,
            _seat.IsOnlySeat ? "Until then the council cannot commit anything, because this is its only member"
                : _seat.Core.IsMember ? $"Until then {seats - 1} of {seats} members vote"
                : "The council is not affected, because this silo is not a voter now"
        );
        _seat.Disk.Begin(disk.Message, _seat.NowNs);
        _following = new Following(_seat, _post) { LastLed = lastLed };
        _writes = false;
        Dismiss();
        News?.Invoke(CouncilNews.View);
    }

    /// <summary>Whether the turn may go on. Where it may not, all that came has its answer.</summary>
    private bool HasDisk()
    {
        if (Trouble.Length == 0)
            RewriteIfDeleted();
        if (Trouble.Length == 0 || TryReturn())
            return true;
        Follow().TakeInSilence(_mailbox.Messages, _mailbox.Requests);
        return false;
    }

    // The voter has its whole state in memory. Even an idle silo's heartbeats cause a turn every 30 s.
    private void RewriteIfDeleted()
    {
        if (_store is not CouncilStore store || _seat.NowNs < _fileCheckDueNs || _seat.Core.Chosen == 0 || _writes)
            return;
        _fileCheckDueNs = _seat.NowNs + FileCheckNs;
        try
        {
            if (!store.WasDeleted())
                return;
            Checkpoint();
            _seat.Log.LogRewritten(store.DirectoryPath);
        }
        catch (CouncilStoreException disk) when (disk.DiskFailed)
        {
            FallSilent(disk);
        }
    }

    private bool TryReturn()
    {
        if (!_seat.Disk.TryAgain(_seat.NowNs))
            return false;
        try
        {
            Reopen();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _seat.Disk.Last(e.Message, _seat.NowNs);
            return false;
        }
        long now = _seat.NowNs;
        _seat.Disk.End(now);
        _seat.Log.LogReturned((now - _seat.Disk.SinceNs) / 1_000_000_000, _store.Start, _seat.Core.Chosen);
        return true;
    }

    private void Reopen()
    {
        ICouncilStore store = _store.Reopen();
        CouncilMachine before = _seat.Machine;
        try
        {
            if ((store.ClusterId, store.Generation, store.Seat) != (ClusterId, Generation, Seat))
            {
                throw new CouncilStoreException(
                    $"the data directory now belongs to another voter ({store.Seat:x16} of cluster "
                        + $"{store.ClusterId}, generation {store.Generation}): put the previous directory "
                        + $"back, or restart the silo"
                );
            }
            _seat.Machine = new CouncilMachine(store.ClusterId, store.Generation);
            _seat.Core = Recover(store);
            _store = store;
        }
        catch
        {
            _seat.Adopt(before);
            store.Dispose();
            throw;
        }
    }
}
