namespace Rum.Tests;

/// <summary>
/// A control group with so much memory, as a container has one; skips the test where none can be made.
/// </summary>
internal sealed class LimitedGroup : IDisposable
{
    private readonly string _folder;

    public LimitedGroup(long bytes)
    {
        bool isFirst = Directory.Exists("/sys/fs/cgroup/memory");
        _folder = Path.Combine(isFirst ? OwnGroup() : "/sys/fs/cgroup", $"rum-test-{Guid.NewGuid():N}");
        try
        {
            Directory.CreateDirectory(_folder);
            string limit = Path.Combine(_folder, isFirst ? "memory.limit_in_bytes" : "memory.max");
            if (File.Exists(limit))
            {
                File.WriteAllText(limit, $"{bytes}");
                return;
            }
            Directory.Delete(_folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Assert.Skip("this machine does not permit a control group");
        }
        Assert.Skip("control groups don't limit memory here");
    }

    /// <summary>The file that takes the number of a process.</summary>
    public string Processes => Path.Combine(_folder, "cgroup.procs");

    /// <summary>Put before a command, runs it in the group.</summary>
    public string[] Launcher => ["/bin/sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", Processes];

    public long AnonymousBytes =>
        File.ReadLines(Path.Combine(_folder, "memory.stat"))
            .Select(static line => line.Split(' '))
            .Where(static words => words[0] is "rss" or "anon")
            .Select(static words => words[1])
            .Sum(long.Parse);

    /// <summary>Stops its processes, as a batch scheduler does, until the result is disposed.</summary>
    public IDisposable Suspend() => TestProcess.StallAll([.. File.ReadLines(Processes).Select(int.Parse)]);

    /// <summary>Kills its processes. They are stopped first, so that none sees another exit.</summary>
    public void Kill()
    {
        int[] processes = [.. File.ReadLines(Processes).Select(int.Parse)];
        _ = TestProcess.StallAll(processes);
        foreach (int id in processes)
        {
            using var process = System.Diagnostics.Process.GetProcessById(id);
            process.Kill();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // It is in use for a moment longer than its last process.
        SpinWait.SpinUntil(TryDelete, TimeSpan.FromSeconds(30));
    }

    // A container may have its own group mounted as the root.
    private static string OwnGroup() =>
        File.ReadLines("/proc/self/cgroup")
            .Select(static line => line.Split(":memory:"))
            .Where(static parts => parts.Length == 2)
            .Select(static parts => "/sys/fs/cgroup/memory" + parts[1])
            .FirstOrDefault(Directory.Exists, "/sys/fs/cgroup/memory");

    private bool TryDelete()
    {
        try
        {
            Directory.Delete(_folder);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
