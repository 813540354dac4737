using Rum.Cluster.Tests.Features;

namespace Rum.Cluster.Tests.Mounts;

/// <summary><c>rum publish</c> and <c>rum mount --follow</c>.</summary>
public sealed class PublishTests(UserCluster cluster) : IClassFixture<UserCluster>
{
    [Fact]
    public async Task Only_changes_are_stored_and_a_version_stays_while_it_is_used()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "versions");
        await rig.RunAsync(
            """
            versions() { rum segment list --json | grep -c '"superseded"' || true; }
            export -f versions
            rum mount --follow model m 2> log
            grep -q 'no version yet' log
            test -z "$(ls m)"
            mkdir -p tree/sub
            head -c 70M /dev/urandom > tree/sub/large
            echo 1 > tree/small
            echo 1 > tree/gone
            rum publish model tree
            await 'test -e m/current'
            diff -r tree m/current/
            fails Read-only touch m/current/new
            cp -r tree first
            exec 3< m/current/gone
            first=$(readlink m/current)

            echo 2 > tree/small
            rm tree/gone
            mkdir tree/gone
            ln -s small tree/link
            printf x | dd of=tree/sub/large bs=1 seek=66000000 conv=notrunc 2> /dev/null
            rum publish model tree | grep -E 'of which 4(\.0+)? KiB were'
            await "test \$(readlink m/current) != $first"
            diff -r tree m/current/
            second=$(readlink m/current)
            mkfifo leave
            (cd m/current/sub; exec 3<&-; read -r < "$OLDPWD/leave"; /bin/pwd; cat ../small) > worked &
            await "readlink /proc/$!/cwd | grep -q $second"

            seq 1000 > file
            rum publish model file
            await 'test -f m/current'
            cmp file m/current
            seq 10 > file
            rum publish model file
            await 'cmp -s file m/current'
            await 'test $(versions) = 2'
            diff -r first "m/$first"
            exec 3<&-
            echo > leave
            wait $!
            test "$(xargs < worked)" = "$PWD/m/$second/sub 2"
            await 'test $(versions) = 0'
            rum segment delete model
            await 'test -z "$(ls m)"'
            """
        );
    }

    [Fact]
    public async Task A_version_that_a_program_has_published_is_one_file()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "program");
        await rig.RunAsync(
            $$"""
            cat > publish.c << 'END'
            #include <rum.h>
            #include <stdio.h>
            int main(void)
            {
                char *draft = rum_init(NULL) == 0 ? rum_draft("prices", 1 << 20, 0) : NULL;
                for (int i = 0; draft != NULL && i < 1 << 20; i++) putchar(draft[i] = i % 251);
                return draft == NULL || rum_publish(draft, NULL) != 0 || rum_end() != 0;
            }
            END
            cc publish.c -o publish $(pkg-config --cflags --libs rum)
            LD_LIBRARY_PATH='{{UserCluster.Built}}/lib' ./publish > expected
            rum mount --follow prices m
            cmp expected m/current
            """
        );
    }

    [Fact]
    public async Task A_directory_and_a_version_are_not_taken_for_each_other()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "mistakes");
        await rig.RunAsync(
            """
            echo data > file
            rum publish model file
            fails 'add --follow' rum mount model m
            fails 'give the name first' rum mount "$PWD/m" scratch
            fails file/m rum mount scratch file/m
            test "$(rum segment list --json | grep -c '"id"')" = 1

            rum file cp file rum:model
            fails 'names both a segment and a directory' rum segment delete model
            rum mount model m
            cmp file m/file
            rum umount m
            rum segment delete "$(grep -oP '\d+(?= for the directory)' why)"
            rum mount --follow model m
            cmp file m/current
            """
        );
    }

    [Fact]
    public async Task Another_tenant_follows_a_name_while_it_has_a_grant()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "lab");
        await rig.RunAsync(
            $$"""
            mkdir tree
            head -c 1M /dev/urandom > tree/file
            rum publish shared tree
            rum grant shared --to reader
            RUM_KEY_FILE='{{await cluster.TenantAsync("reader")}}' rum mount --follow rum://lab/shared m 2> log
            cmp tree/file m/current/file
            exec 3< m/current/file
            rum revoke shared --from reader
            await 'test ! -e m/current'
            await '! dd if=/dev/fd/3 iflag=direct of=/dev/null bs=1M 2> /dev/null'
            rum grant shared --to reader
            await 'cmp -s tree/file m/current/file'
            """
        );
    }

    [Fact]
    public async Task Forked_workers_read_twice_their_memory_while_versions_arrive()
    {
        const int LimitMib = 96;
        await using MountRig rig = await MountRig.StartAsync(cluster, "workers");
        Needs.Installed(Directory.Exists("/usr/lib/python3/dist-packages/numpy"), "python3-numpy");
        using var group = new LimitedGroup(LimitMib << 20);
        string said = await rig.RunAsync(
            $$"""
            publish() {
                /usr/bin/python3 -c "import numpy; numpy.save('tree/array', numpy.arange({{2 * LimitMib}} << 17) + $1)"
                rum publish array tree > /dev/null
            }
            mkdir tree
            publish 1
            rum mount --follow array m
            (echo $BASHPID > '{{group.Processes}}'; exec /usr/bin/python3 '{{MountRig.Sources}}/readers.py' m/current/array.npy 8 3) > said &
            await 'grep -q "reading 1" said'
            publish 2
            await 'grep -q "reading 2" said'
            publish 3
            wait $!
            tail -1 said
            """
        );
        Assert.Equal("right: 1 2 3", said);
    }
}
