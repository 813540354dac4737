using System.Diagnostics;

namespace Rum.Tests;

/// <summary>Starts programs as a user without privileges; skips the test where that can't be.</summary>
internal static class OtherUser
{
    private const int Nobody = 65534;

    /// <summary>What stands before the program.</summary>
    public static string[] Starter()
    {
        if (Environment.UserName != "root" || !File.Exists("/usr/bin/setpriv"))
            Assert.Skip("it takes root and setpriv to become another user");
        return ["/usr/bin/setpriv", $"--reuid={Nobody}", $"--regid={Nobody}", "--clear-groups"];
    }

    /// <summary>
    /// A user who may open /dev/userfaultfd, by a copy of it in a mount namespace. Where that can't be made, the test
    /// runs as this user.
    /// </summary>
    public static string[] WithFaultDevice()
    {
        const string script = """
            mount -t tmpfs none /mnt && cp -a /dev/userfaultfd /mnt && chmod 666 /mnt/userfaultfd &&
                mount --bind /mnt/userfaultfd /dev/userfaultfd && umount -l /mnt && exec "$@"
            """;
        string[] starter = ["/usr/bin/unshare", "--mount", "/bin/sh", "-c", script, "sh"];
        using Process trial = Process.Start(
            new ProcessStartInfo(starter[0], [.. starter[1..], "test", "-c", "/dev/userfaultfd"])
            {
                RedirectStandardError = true,
            }
        )!;
        trial.WaitForExit();
        if (trial.ExitCode == 0)
            return [.. starter, .. Starter()];
        TestContext.Current.AddWarning($"runs as {Environment.UserName}: {trial.StandardError.ReadToEnd().Trim()}");
        return [];
    }

    /// <summary>The same for whom userfaultfd is permitted for user mode only.</summary>
    public static string[] OfUserModeOnly()
    {
        if (File.ReadAllText("/proc/sys/vm/unprivileged_userfaultfd").Trim() != "0")
            Assert.Skip("vm.unprivileged_userfaultfd is not 0");
        if (
            File.Exists("/dev/userfaultfd")
            && (File.GetUnixFileMode("/dev/userfaultfd") & (UnixFileMode.OtherRead | UnixFileMode.OtherWrite)) != 0
        )
            Assert.Skip("/dev/userfaultfd is open to all");
        return Starter();
    }
}
