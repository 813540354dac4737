using Rum.Cli.Disks;
using Rum.Core;
using Rum.Core.Council;

namespace Rum.Cluster.Tests.Disks;

/// <summary>The parts of <c>rum swap</c> that need no NBD driver. make test-disk tests the rest.</summary>
public sealed class SwapTests
{
    [Theory]
    [InlineData(2, 100, 100)]
    [InlineData(2, 70, 70, 70)]
    [InlineData(1, 1000)]
    [InlineData(1, 1000, 0)]
    [InlineData(1, 1000, 50)]
    public void Swap_has_two_copies_where_they_fit_and_warns_elsewhere(int copies, params int[] capacities)
    {
        MemberStatus[] silos =
        [
            .. capacities.Select(
                static (capacity, i) =>
                    new MemberStatus(
                        new Member(
                            new SiloId((ushort)(i + 1)),
                            $"{i}",
                            default,
                            "",
                            "",
                            "",
                            "far",
                            "",
                            "",
                            capacity,
                            false
                        ),
                        0,
                        0,
                        0,
                        0
                    )
            ),
        ];
        SwapPlan plan = SwapPlan.For(new ClusterStatus(default, 1, 1, 0, 0, 0, 0, 0, 0, silos), "here", 100, null);
        Assert.Equal((copies, copies == 1), (plan.Copies, plan.Warning is not null));
    }

    [Fact]
    public async Task The_cipher_hides_pages_and_allocates_nothing()
    {
        using var directory = new TemporaryDirectory();
        string program = directory.File("cipher");
        await DiskRig.RunAsync(
            "gcc",
            "-o",
            program,
            Path.Combine(Repository.Root, "tests/Disk/cipher.c"),
            Path.Combine(Repository.Root, "apps/disk/cipher.c"),
            "-lcrypto"
        );
        await DiskRig.RunAsync(program);
    }
}
