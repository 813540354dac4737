using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

// Replicas of shards that hold extents: who falls out, who learns, who is in sync. Every change raises the shard's
// epoch, so that what was acknowledged by the old set is never taken for an acknowledgement of the new one.
internal sealed partial class ShardTable
{
    /// <summary>A learner is in sync; false: it isn't learning that shard in that epoch.</summary>
    public bool Promote(CaughtUp caughtUp)
    {
        int index = caughtUp.Shard.Value;
        if (index >= _shards.Count || _shards[index].State != ShardState.Served)
            return false;
        ShardRecord shard = _shards[index];
        int learner = Array.FindIndex(shard.Replicas, replica =>
            replica.Incarnation == caughtUp.Incarnation && replica.State == ReplicaState.Learning
        );
        // Said of another epoch: it must be said again of this one, in which it may have learned from another lead.
        if (learner < 0 || shard.Epoch != caughtUp.Epoch)
            return false;
        Replica[] replicas = [.. shard.Replicas];
        replicas[learner] = replicas[learner] with { State = ReplicaState.InSync };
        Replace(index, replicas);
        WithdrawSilentFrom(index);
        Balance(index);
        return true;
    }

    /// <summary>Takes silent silos out of all shards that can do without them.</summary>
    public void WithdrawSilent()
    {
        IEnumerable<SiloRecord> silent = silos.Values.Where(static it => it.Member.State == MemberState.Silent);
        foreach (int index in silent.SelectMany(it => _shards.On(it.Member.Id)).Distinct().Order().ToArray())
            WithdrawSilentFrom(index);
    }

    /// <summary>Takes an incarnation that has ended out of all shards.</summary>
    public void WithdrawEnded(SiloRecord silo)
    {
        foreach (int index in On(silo.Member.Id))
        {
            Withdraw(index, silo, ended: true);
            _waiting.Add(index);
        }
    }

    /// <summary>Cancels the copies that were to replace a silo which is back: it has most pages already.</summary>
    public void CancelStandIns(SiloId returned)
    {
        foreach (int index in Copying)
        {
            SiloSet target = TargetOf(index);
            if (_shards[index].Learner is not { } learner || target.Contains(learner) || !target.Contains(returned))
                continue;
            Withdraw(index, silos[learner.Value], ended: false);
            Settle(index);
        }
    }

    /// <summary>Cancels the copies that a silo which stops is receiving.</summary>
    public void CancelCopiesTo(SiloRecord silo)
    {
        foreach (int index in Copying.Where(it => _shards[it].Learner == silo.Member.Id))
        {
            Withdraw(index, silo, ended: false);
            Settle(index);
        }
    }

    /// <summary>Takes a silo out of the shards that have a copy on a silo which stays.</summary>
    public void Bypass(SiloRecord silo)
    {
        foreach (int index in On(silo.Member.Id))
        {
            if (
                silos.AllMayStop(Array.FindAll(_shards[index].Replicas, it => IsOnRing(it.Silo)))
                || _shards[index].PinnedTo.Count > 0
            )
                continue;
            Withdraw(index, silo, ended: false);
            Settle(index);
        }
    }

    /// <summary>Makes requests with the shard's present epoch fail; its replicas stay.</summary>
    public void RaiseEpoch(int index) => Replace(index, _shards[index].Replicas);

    /// <summary>The same for all served shards in which these segments have extents, once each.</summary>
    public void RaiseEpochs(IEnumerable<SegmentRecord> some)
    {
        foreach (int index in some.SelectMany(ShardsOf).Distinct().Where(it => _shards[it].State == ShardState.Served))
            RaiseEpoch(index);
    }

    /// <summary>Gives segments that are not pinned another number. Their shards then add or drop replicas.</summary>
    public void SetCopies(IReadOnlyCollection<SegmentRecord> changed, byte copies, bool followsCluster)
    {
        var highest = new SortedDictionary<int, byte>();
        foreach (SegmentRecord segment in changed)
        {
            Count(segment, -1);
            segment.Copies = copies;
            segment.Flags &= ~SegmentFlags.FollowsCluster;
            segment.Flags |= followsCluster ? SegmentFlags.FollowsCluster : SegmentFlags.None;
            Count(segment, 1);
            highest[BlockOf(segment)] = copies;
        }
        if (highest.Count == 0)
            return;
        foreach (SegmentRecord segment in segments.Values.Where(it => highest.ContainsKey(BlockOf(it))))
            highest[BlockOf(segment)] = Math.Max(highest[BlockOf(segment)], segment.Copies);
        foreach ((int number, byte most) in highest)
            _blocks[number] = _blocks[number] with { Copies = most };
        RecomputeTargets();
        foreach (int index in highest.Keys.SelectMany(it => Enumerable.Range(it * RingShards, RingShards)))
        {
            if (_shards[index].Learner is { } learner && !TargetOf(index).Contains(learner))
                Withdraw(index, silos[learner.Value], ended: false);
            Settle(index);
        }

        int BlockOf(SegmentRecord segment) => segment.FirstShard.Value / RingShards;

        void Count(SegmentRecord segment, int sign)
        {
            foreach (long extent in segment.Held.All())
                _demand.Add(ShardOf(segment, extent).Value, segment, sign);
        }
    }

    /// <summary>Ends a command: shards whose extents want another number than before add or drop replicas.</summary>
    public void SettleRecounted()
    {
        for (; _recounted.Count > 0; _recounted.Remove(_recounted.Min))
            Settle(_recounted.Min);
    }

    /// <summary>A lost shard is served again, by the silo that has loaded it.</summary>
    public void Revive(int index, SiloRecord loader)
    {
        loader.Charged += _shards[index].Bytes;
        _shards[index] = _shards[index] with { State = ShardState.Served };
        Replace(index, [new Replica(loader.Member.Id, loader.Member.Incarnation, ReplicaState.InSync)]);
    }

    /// <summary>Whether a silo is a replica of a shard with extents.</summary>
    public bool HasExtentsOn(SiloId silo)
    {
        SiloRecord record = silos[silo.Value];
        if (!IsUsed(record.ShardHint))
            record.ShardHint = _shards.On(silo).FirstOrDefault(IsUsed);
        return IsUsed(record.ShardHint);

        bool IsUsed(int index) =>
            _shards[index] is { State: ShardState.Served, Held: > 0 } shard
            && Array.Exists(shard.Replicas, replica => replica.Silo == silo);
    }

    /// <summary>
    /// One step of a shard towards where it belongs: who isn't needed any more is let go when all that are needed are
    /// in sync; else the first that misses learns, if it has room for the shard. One learner at a time.
    /// </summary>
    private void Balance(int index)
    {
        ShardRecord shard = _shards[index];
        if (shard.State != ShardState.Served || shard.Held == 0)
            return;
        if (Array.Exists(shard.Replicas, static replica => replica.State == ReplicaState.Learning))
            return;
        // From a silo that isn't heard nobody learns.
        if (Array.TrueForAll(shard.Replicas, replica => silos[replica.Silo.Value].Member.State == MemberState.Silent))
            return;
        SiloSet target = TargetOf(index);
        if (target.Count == 0)
            return;
        bool complete = true,
            full = false;
        for (int i = 0; i < target.Count; i++)
        {
            SiloRecord silo = silos[target[i].Value];
            if (Array.Exists(shard.Replicas, replica => replica.Incarnation == silo.Member.Incarnation))
                continue;
            complete = false;
            if (silo.IsStopping && policy.Level >= FeatureLevel.V05)
                continue;
            if (Declines(silo, index))
            {
                full = true;
                continue;
            }
            full |= shard.Bytes > silo.Free + silo.ToDrop;
            silo.ReservationIsContended |= shard.Bytes > silo.Free && shard.Bytes <= silo.Unallocated;
            // What it dropped of an earlier time as a replica must be gone before: old pages under a new epoch would be
            // taken for learned ones.
            if (!silo.Takes || shard.Bytes > silo.Free || drops.IsDroppingShard(silo.Member.Id, index))
                continue;
            // Who begins now hears nothing of what those before are still to drop, and would learn it from them.
            if (IsDropping(index))
                return;
            if (policy.Level >= FeatureLevel.V04)
                PassOnFrees(index, silo);
            silo.Charged += shard.Bytes;
            Replace(
                index,
                [.. shard.Replicas, new Replica(silo.Member.Id, silo.Member.Incarnation, ReplicaState.Learning)]
            );
            return;
        }
        if (full)
            DivertFromFull(index, target);
        if (!complete || Array.TrueForAll(shard.Replicas, replica => target.Contains(replica.Silo)))
            return;
        // Silos that were permitted to stop because the pages are elsewhere too must not become their only holders.
        if (silos.AllMayStop(InSync(target)))
            return;
        foreach (Replica replica in shard.Replicas)
            if (!target.Contains(replica.Silo))
                drops.DropShard(silos[replica.Silo.Value], index, shard.Bytes);
        // In the order of the ring, so that the lead is where reads are spread evenly.
        Replace(index, InSync(target));
    }

    /// <summary>A shard's new replicas, in a new epoch.</summary>
    private void Replace(int index, Replica[] replicas)
    {
        _shards[index] = _shards[index] with { Replicas = replicas, Epoch = _shards[index].Epoch + 1 };
        _waiting.Add(index);
        decrees.ViewChanged();
    }

    /// <summary>
    /// Silos that are missed are no replicas of a shard any more in which one that is heard is in sync.
    /// </summary>
    private void WithdrawSilentFrom(int index)
    {
        foreach (Replica replica in _shards[index].Replicas)
        {
            SiloRecord silo = silos[replica.Silo.Value];
            if (silo.Member.State == MemberState.Silent)
                Withdraw(index, silo, ended: false);
        }
    }

    /// <summary>
    /// A silo is no replica of a shard with extents any more. <paramref name="ended"/>: that incarnation is over and
    /// what it charged with it. Else it must drop what it holds, and stays if nobody else is in sync, or nobody who is
    /// heard: which of those who are missed is dead nobody knows. Empty shards are settled afterwards.
    /// </summary>
    private void Withdraw(int index, SiloRecord silo, bool ended)
    {
        ShardRecord shard = _shards[index];
        if (shard.State != ShardState.Served || shard.Held == 0)
            return;
        int gone = Array.FindIndex(shard.Replicas, replica => replica.Silo == silo.Member.Id);
        if (gone < 0)
            return;
        Replica[] left = [.. shard.Replicas.Where((_, i) => i != gone)];
        bool relied = !ended && shard.Replicas[gone].State == ReplicaState.InSync;
        if (
            Array.Exists(left, replica =>
                replica.State == ReplicaState.InSync && (!relied || silos.IsResponsive(replica))
            )
        )
        {
            if (!ended)
                drops.DropShard(
                    silo,
                    index,
                    shard.Bytes,
                    mayReturn: policy.Level >= FeatureLevel.V04 && silo.Member.State == MemberState.Silent
                );
            Replace(index, left);
            return;
        }
        if (!ended)
            return;
        // Who was still learning holds nothing that can be relied on.
        foreach (Replica replica in left)
            drops.DropShard(silos[replica.Silo.Value], index, shard.Bytes);
        shard.State = ShardState.Lost;
        shard.Replicas = [shard.Replicas[gone]];
        shard.Epoch++;
        _shards[index] = shard;
        decrees.ViewChanged();
    }

    /// <summary>
    /// A new replica must drop the freed segments that the others still hold, or it would copy pages that are charged
    /// nowhere. Waiting for the others instead could last as long as programs keep freeing.
    /// </summary>
    private void PassOnFrees(int index, SiloRecord learner)
    {
        Drop[] frees =
        [
            .. from replica in _shards[index].Replicas
            from drop in silos[replica.Silo.Value].Drops
            where drop.Freed && HadExtentIn(drop, index)
            select drop,
        ];
        if (frees.Length == 0)
            return;
        HashSet<SegmentId> queued = [.. from drop in learner.Drops where drop.Freed select drop.Segment];
        foreach (Drop drop in frees)
        {
            if (queued.Add(drop.Segment))
                drops.DropPages(learner, drop.Segment, drop.FirstPage, drop.PageCount, freed: true, 0);
        }
    }

    private bool HadExtentIn(Drop freed, int index)
    {
        int first = freed.Shard.Value;
        long lastExtent = _blocks[index / RingShards].Pinned ? 0 : Layout.ExtentOfPage(freed.PageCount - 1);
        return first / RingShards == index / RingShards && (index - first + RingShards) % RingShards <= lastExtent;
    }

    /// <summary>Whether a replica of a shard is still to drop pages of it.</summary>
    private bool IsDropping(int shard)
    {
        foreach (Replica replica in _shards[shard].Replicas)
        {
            foreach (Drop drop in silos[replica.Silo.Value].Drops)
            {
                if (drop.IsShard || drop.Freed || !segments.TryGetValue(drop.Segment.Value, out SegmentRecord? segment))
                    continue;
                long first = Layout.ExtentOfPage(drop.FirstPage),
                    last = Layout.ExtentOfPage(drop.FirstPage + drop.PageCount - 1);
                // After as many extents as the ring has shards they come again.
                for (long extent = first; extent <= Math.Min(last, first + RingShards - 1); extent++)
                    if (ShardOf(segment, extent).Value == shard)
                        return true;
            }
        }
        return false;
    }
}
