using Rum.Cluster.Tests.Features;

namespace Rum.Cluster.Tests.Mounts;

/// <summary>A job whose shared memory is twice its limit.</summary>
public sealed class SharedMemoryTests(UserCluster cluster) : IClassFixture<UserCluster>
{
    private const int LimitMib = 128;

    [Theory]
    [InlineData("anonymous", "")]
    [InlineData("named", "--shm")]
    public async Task It_is_right_and_is_freed_with_the_job(string kind, string options)
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, kind);
        Needs.FaultsInSystemCalls();
        using var group = new LimitedGroup(LimitMib << 20);
        await rig.RunAsync(
            $$"""
            program=(/usr/bin/python3 '{{Repository.Root}}/tests/Programs/sources/shared.py' {{kind}} {{2 * LimitMib}})
            (echo $BASHPID > '{{group.Processes}}'; exec rum run {{options}} -- "${program[@]}") > remote
            "${program[@]}" | cmp - remote
            await '! read -r < {{group.Processes}}'
            if rum session list | grep 'shared memory'; then exit 1; fi
            """
        );
    }

    [Fact]
    public async Task Without_FUSE_it_stays_local()
    {
        OtherUser.Starter();
        await using MountRig rig = await MountRig.StartAsync(cluster, "local");
        Needs.FaultsInSystemCalls();
        string said = await rig.RunAsync(
            $"""
            unshare --mount sh -ec 'mount --bind /dev/null /dev/fuse; exec rum run --shm --memory 64M -- "$@"' sh \
                /usr/bin/python3 '{Repository.Root}/tests/Programs/sources/shared.py' anonymous 40 2>&1
            """
        );
        Assert.Contains("/dev/shm stays the machine's", said);
        Assert.Matches(@"\n\d+$", said);
    }
}
