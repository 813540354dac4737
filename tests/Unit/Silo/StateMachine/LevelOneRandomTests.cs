using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>Random tenants, reservations and stop permits, with the upgrade at a random moment.</summary>
public sealed class LevelOneRandomTests
{
    // The first two have the same hash.
    private static readonly string[] Names = ["tenant862", "tenant1394", "web", "shop"];

    [Fact]
    public void Tenants_stay_apart_capacity_is_granted_once_and_a_checkpoint_continues_like_the_log()
    {
        int opened = 0,
            permits = 0;
        for (int seed = 0; seed < 40; seed++)
        {
            var run = new Run(seed);
            CouncilMachine? restored = null;
            for (int step = 0; step < 300; step++)
            {
                int logged = run.Council.Log.Count;
                run.Step();
                run.Check();
                for (; restored is not null && logged < run.Council.Log.Count; logged++)
                    restored.Apply((ulong)logged + 1, run.Council.Log[logged]);
                if (step % 25 != 0)
                    continue;
                byte[] state = CouncilSnapshot.Encode(run.Council.Machine);
                Assert.Equal(state, CouncilSnapshot.Encode(restored ?? run.Council.Machine));
                Assert.True(CouncilSnapshot.TryDecode(state, out restored), $"seed {seed}, step {step}");
            }
            (opened, permits) = (opened + run.Opened, permits + run.Permits);
        }
        Assert.True(opened > 200 && permits > 50, $"{opened} opens and {permits} permits show too little");
    }

    [Fact]
    [Trait("kind", "fuzz")]
    public void Damaged_checkpoints_and_exports_never_throw()
    {
        var run = new Run(1);
        for (int step = 0; step < 300; step++)
            run.Step();
        byte[] state = CouncilSnapshot.Encode(run.Council.Machine),
            export = run.Council.Machine.ExportTenants();
        var random = new Random(Fuzz.Seed(8));
        int refused = 0;
        for (int i = 0; i < 2000; i++)
        {
            byte[] bad = [.. state];
            bad[^random.Next(1, 300)] ^= (byte)(1 << random.Next(8));
            CouncilSnapshot.TryDecode(bad, out _);
            if (run.Council.Say(new ImportTenants(Fuzz.Mutate(export, random).ToArray())).Error != RumError.None)
                refused++;
        }
        Assert.InRange(refused, 200, 1999);
        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(run.Council.Machine), out _));
    }

    private sealed class Run(int seed)
    {
        private readonly Random _random = new(seed);
        private readonly Dictionary<string, uint> _generations = [];
        private byte[] _export = [];
        private ulong _sequence;

        public CouncilBench Council { get; } = new(16);

        public int Opened { get; private set; }

        public int Permits { get; private set; }

        private IReadOnlyList<TenantEntry> Tenants => ((TenantsAnswer)Council.Machine.Query(new ListTenants())).Tenants;

        public void Step()
        {
            string name = Names[_random.Next(Names.Length)];
            if (Council.View.Members.Count < 4 || _random.Next(50) == 0)
                Council.Join($"silo{_random.Next(4)}", 4 * CouncilBench.Extent);
            Member silo = Council.View.Members[_random.Next(Council.View.Members.Count)];
            Command? command = _random.Next(24) switch
            {
                0 => new RaiseLevel(FeatureLevel.V02),
                1 => new SetQuota(name, _random.Next(3) == 0 ? Quota.Unlimited : new Quota(1L << 30, 50, 50)),
                2 => new RevokeTenantKeys(name, (uint)_random.Next(9)),
                3 => new BindTenant(name, HashOf(Names[_random.Next(Names.Length)])),
                4 => new ImportTenants(_export),
                5 or 6 => new ReserveSparse(silo.Id, silo.Incarnation, ++_sequence, 0, _random.Next(200 << 20)),
                7 or 8 => new PermitStop(silo.Id, silo.Incarnation),
                9 when Council.Machine.StopPermits.FirstOrDefault() is { } it => new ExpireStop(it.Silo, it.GrantedIn),
                _ => null,
            };
            if (command is null)
                UseSegments(name);
            else if (Council.Say(command).Error == RumError.None && command is PermitStop)
                Permits++;
            if (_random.Next(10) == 0)
                _export = Council.Machine.ExportTenants();
        }

        public void Check()
        {
            Council.Machine.Verify();
            Assert.True(TenantCodec.TryReadExport(Council.Machine.ExportTenants(), out TenantEntry[]? tenants, out _));
            foreach (TenantEntry tenant in tenants)
            {
                Assert.True(tenant.Generation >= _generations.GetValueOrDefault(tenant.Name));
                _generations[tenant.Name] = tenant.Generation;
            }
            foreach (Member silo in Council.View.Members)
            {
                var beat = (SiloHeartbeatAnswer)
                    Council.Machine.Query(
                        new SiloHeartbeat(silo.Id, silo.Incarnation, 0) { Facts = SiloFacts.OfThisBuild }
                    );
                Assert.True(beat.Charged + (beat.News!.Reservation?.Bytes ?? 0) <= silo.Capacity);
            }
        }

        private static KeyOwner HashOf(string name) => KeyOwner.OfTenant(Encoding.UTF8.GetBytes(name));

        private void UseSegments(string name)
        {
            Council.Say(new AdmitTenant(name));
            KeyOwner number = Tenants.FirstOrDefault(it => it.Name == name)?.Number ?? HashOf(name);
            var open = new OpenSession((UInt128)(ulong)Council.Log.Count + 1, name, "", 0) { Owner = number };
            if (Council.Say(open) is not SessionResult { Error: RumError.None, Session: var session })
            {
                Assert.Equal(FeatureLevel.Released, Council.Machine.Level);
                return;
            }
            UInt128 key = (uint)_random.Next(1, 4);
            Command use = _random.Next(3) switch
            {
                0 => new Allocate(
                    session,
                    key,
                    1 + _random.Next(100 << 20),
                    (byte)_random.Next(1, 3),
                    default,
                    default
                ),
                1 => new Open(session, key, OpenMode.Read),
                _ => new Free(session, default, _random.Next(3) == 0 ? key : 9),
            };
            if (Council.Say(use) is SegmentResult found)
            {
                Assert.Equal(number, KeyOwner.Of(found.Segment.Value));
                Opened++;
            }
            Council.Say(new CloseSession(session));
            Council.DropAll();
        }
    }
}
