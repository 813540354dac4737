using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Keys;
using Rum.FastPath.Server;

namespace Rum.Transport.Tests.Keys;

/// <summary>Shared memory of a silo with keys: who comes proves one, and then has what it allows.</summary>
public sealed class PrivateWayTests : IDisposable
{
    private const long Patience = 60_000_000_000,
        Short = 300_000_000;

    private static readonly Incarnation Life = new(7);
    private readonly string _directory = Directory.CreateTempSubdirectory("rum-private-").FullName;
    private readonly SealPolicy _policy = new(TestKeys.Root, SealRule.Require);
    private readonly SealedDriver _way;
    private readonly PageServerThread _thread;

    public PrivateWayTests()
    {
        PageServer? server = null;
        _way = new SealedDriver(
            SharedMemoryServerDriver.Listen(SocketPath),
            TestKeys.Root,
            new SealedDriverOptions
            {
                Answers = true,
                Private = true,
                Policy = _policy,
                Woken = () => server?.WakeUp(),
            }
        );
        server = new PageServer(
            Life,
            new PagePool(
                new PagePoolOptions
                {
                    CapacityBytes = 1 << 20,
                    SegmentsMax = 16,
                    ExtentsMax = 16,
                }
            ),
            [_way]
        );
        _thread = new PageServerThread(server, static failure => Assert.Fail(failure.ToString()));
    }

    private string SocketPath => Path.Combine(_directory, "7400.sock");

    public void Dispose()
    {
        _thread.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(SealRule.Require)]
    [InlineData(SealRule.Accept)]
    public void A_key_is_proved_once_and_frames_go_as_they_are_until_it_is_retired(SealRule rule)
    {
        _policy.Rule = rule;
        using SharedMemoryClientDriver driver = SharedMemoryClientDriver.Connect(SocketPath, 60_000);
        using (var proof = new SealedDriver(driver, TestKeys.Tenant, new SealedDriverOptions { Borrows = true }))
            Assert.True(SiloDiscovery.Answers(proof, SharedMemoryClientDriver.Silo, Life, Patience));
        Assert.True(SiloDiscovery.Answers(driver, SharedMemoryClientDriver.Silo, Life, Patience));
        Assert.Equal((1, 0), (_way.Seals.Handshakes, _way.Seals.PlainFrames));

        (_policy.Rule, _policy.Keys) = (SealRule.Require, TestKeys.OtherRoot);
        // Answers to earlier frames may still be on their way.
        Assert.True(
            SpinWait.SpinUntil(
                () =>
                    !SiloDiscovery.Answers(driver, SharedMemoryClientDriver.Silo, Life, Short)
                    && _way.Seals.Refused[(int)SealFault.Plain] > 0,
                TimeSpan.FromMinutes(1)
            )
        );
    }

    [Fact]
    public void Who_proves_none_is_not_answered()
    {
        using SharedMemoryClientDriver driver = SharedMemoryClientDriver.Connect(SocketPath, 60_000);
        Assert.False(SiloDiscovery.Answers(driver, SharedMemoryClientDriver.Silo, Life, Short));
        using var proof = new SealedDriver(driver, TestKeys.OtherRoot, new SealedDriverOptions { Borrows = true });
        Assert.False(SiloDiscovery.Answers(proof, SharedMemoryClientDriver.Silo, Life, Short));
        Assert.True(
            SpinWait.SpinUntil(
                () => _way.Seals.Refused[(int)SealFault.Plain] > 0 && _way.Seals.Refused[(int)SealFault.WrongKey] > 0,
                TimeSpan.FromMinutes(1)
            )
        );
    }
}
