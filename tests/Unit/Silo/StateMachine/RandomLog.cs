using System.Security.Cryptography;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>
/// Random commands for a nearly full cluster. It uses only public types, so it also compiles against a release.
/// </summary>
internal static class RandomLog
{
    /// <summary>A hash of the checkpoints after every command of some logs.</summary>
    /// <param name="extra">Gets a silo, and may return a command that comes in place of the next one.</param>
    public static string Digest(
        Command first,
        Func<CouncilMachine, CouncilMachine> afterEach,
        Func<Member, Random, Command?>? extra = null
    )
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (int seed = 1; seed <= 10; seed++)
        {
            var random = new Random(seed);
            var machine = new CouncilMachine(Guid.Empty, 1, 16);
            Command[] start = [first, new OpenSession(1, "", "program", 0), Joining(random)];
            for (uint index = 1; index <= 500; index++)
            {
                Command command =
                    index <= start.Length
                        ? start[index - 1]
                        : extra?.Invoke(AnySilo(machine, random), random) ?? Next(machine, random);
                machine.Apply(index, new RequestId(command.Speaker, 0, index), command);
                hash.AppendData(CouncilSnapshot.Encode(machine));
                machine = afterEach(machine);
            }
        }
        return Convert.ToHexString(hash.GetHashAndReset())[..16];
    }

    private static Member AnySilo(CouncilMachine machine, Random random) =>
        machine.View.Members[random.Next(machine.View.Members.Count)];

    private static Join Joining(Random random)
    {
        string name = $"s{random.Next(7)}";
        var life = new Incarnation((ulong)random.Next(1, int.MaxValue));
        long capacity = random.Next(4, 24) * Layout.ExtentSize;
        return new Join(
            new Member(default, name, life, $"{name}:1", "", "", "", "", $"r{random.Next(3)}", capacity, false)
        );
    }

    private static Command Next(CouncilMachine machine, Random random)
    {
        var session = new SessionId(1);
        Member silo = AnySilo(machine, random);
        IReadOnlyList<SegmentInfo> all = ((SegmentsAnswer)machine.Query(new ListSegments(default, 99))).Segments;
        SegmentId segment = all.Count == 0 ? default : all[random.Next(all.Count)].Id;
        long size = random.NextInt64(1, 6 * Layout.ExtentSize);
        CaughtUp[] copied =
        [
            .. from shard in machine.View.Shards.Index()
            from it in shard.Item.Replicas
            where it.State == ReplicaState.Learning
            select new CaughtUp(it.Silo, it.Incarnation, new ShardId((ushort)shard.Index), shard.Item.Epoch),
        ];
        return random.Next(40) switch
        {
            0 => Joining(random),
            1 => new Suspect(silo.Id, silo.Incarnation),
            2 => new Drain(silo.Id, random.Next(2) == 0),
            3 => new Allocate(session, 0, size, 0, default, silo.Id),
            4 => new Allocate(session, 0, size, 2, SegmentFlags.Racks, default),
            < 8 => new Resume(silo.Id, silo.Incarnation),
            < 13 => new Allocate(session, 0, size, (byte)random.Next(1, 4), default, default),
            < 16 => new Free(session, segment, 0),
            < 19 => new Resize(session, segment, size),
            < 21 => new ChargeExtents(session, segment, random.Next(3), 1, random.Next(2) == 0),
            < 33 when copied.Length > 0 => copied[random.Next(copied.Length)],
            _ => new Dropped(silo.Id, silo.Incarnation, ulong.MaxValue),
        };
    }
}
