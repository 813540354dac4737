using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Simulation.Cluster;

/// <summary>A silo that reports a new copy as complete as soon as it learns that it is to make it.</summary>
internal sealed class EmptyCopies(ICouncil inner) : ICouncil
{
    public bool LeadsHere => inner.LeadsHere;

    public async Task<CouncilAnswer> AskAsync(CouncilRequest request, CancellationToken cancellation)
    {
        CouncilAnswer answer = await inner.AskAsync(request, cancellation);
        if (
            request is not SiloHeartbeat beat
            || await inner.AskAsync(new GetView(0), cancellation) is not ViewAnswer { View: { } view }
        )
            return answer;
        var learner = new Replica(beat.Silo, beat.Incarnation, ReplicaState.Learning);
        foreach ((int index, ShardView shard) in view.Shards.Index().Where(it => it.Item.Replicas.Contains(learner)))
        {
            var report = new CaughtUp(beat.Silo, beat.Incarnation, new((ushort)index), shard.Epoch);
            await inner.AskAsync(new CommandRequest(default, report), cancellation);
        }
        return answer;
    }
}
