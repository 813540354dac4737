namespace Rum.Cluster.Tests.Processes;

public sealed class TmpCleanerTests
{
    [Fact]
    public async Task A_development_silo_writes_its_key_again_when_its_directory_is_removed()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "a private /tmp/rum-0 needs root");
        int port = Ports.Free();
        // In a mount namespace, so that the silos of other tests keep their files. The programs may be below /tmp too.
        using var shell = new ShellRum(
            $$"""
            cd "{{AppContext.BaseDirectory}}"
            exec unshare -m bash -ec '
            mount -t tmpfs rum /tmp
            mkdir -p "$PWD"
            mount --no-canonicalize --bind . "$PWD"
            "$@" silo run --dev --self 127.0.0.1:{{port}} --http off &
            trap "kill $!" EXIT
            until [ -e /tmp/rum-0/127.0.0.1:{{port}}.key ]; do kill -0 $!; sleep 0.05; done
            "$@" status --silo 127.0.0.1:{{port}} >/dev/null || "$@" status --silo 127.0.0.1:{{port}}
            key=$(cat /tmp/rum-0/dev.key)
            for round in 1 2; do
                rm -r /tmp/rum-0
                until [ -e /tmp/rum-0/127.0.0.1:{{port}}.key ]; do sleep 0.05; done
                [ "$key" = "$(cat /tmp/rum-0/dev.key)" ]
            done
            stat -c "mode %a" /tmp/rum-0/dev.key
            "$@" status --silo 127.0.0.1:{{port}}' bash "$@"
            """
        );
        Assert.True(await shell.ExitAsync() == 0, shell.Said);
        Assert.Contains("mode 600", shell.Said);
        Assert.Contains("1 up", shell.Said);
    }
}
