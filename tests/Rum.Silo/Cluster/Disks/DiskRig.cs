namespace Rum.Cluster.Tests.Disks;

/// <summary>One silo, and the server of a disk named "disk".</summary>
internal sealed class DiskRig(params string[] siloOptions) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private RumProcess? _server;

    public TestCluster Cluster { get; } = new(1, siloOptions);

    public RumProcess Server => _server!;

    public string Socket => File("nbd");

    public string Uri => $"nbd+unix:///disk?socket={Socket}";

    /// <summary>Runs a program to its end, requires success, and returns its output.</summary>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        if (!Path.IsPathRooted(program))
            Needs.Program(program);
        using var tool = new Tool(program, arguments);
        Assert.True(await tool.ExitAsync() == 0, tool.Said);
        return tool.Said;
    }

    /// <summary>The ranges that are not holes, as "OFFSET+LENGTH" in KiB.</summary>
    public async Task<string[]> DataAsync() =>
        [
            .. from line in (await RunAsync("nbdinfo", "--map", Uri)).Split('\n')
            let words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            where words is [.., "data"]
            select $"{long.Parse(words[0], null) >> 10}+{long.Parse(words[1], null) >> 10}",
        ];

    public string File(string name) => _directory.File(name);

    public async Task ServeAsync(params string[] options)
    {
        _server?.Dispose();
        _server = RumProcess.Start([
            "disk",
            "serve",
            "disk",
            "--socket",
            Socket,
            "--machines",
            Cluster.Machines,
            .. options,
        ]);
        await _server.SaysAsync("Serving disk");
    }

    /// <summary>Runs a command of rum, and checks its exit code and a part of its output.</summary>
    public async Task ExpectAsync(int exit, string text, params string[] arguments)
    {
        (int code, string output, string errors) = await RumProcess.RunAsync([
            .. arguments,
            "--machines",
            Cluster.Machines,
        ]);
        Assert.True(code == exit && (output + errors).Contains(text), $"exit code {code}: {output} {errors}");
    }

    public void Dispose()
    {
        _server?.Dispose();
        Cluster.Dispose();
        _directory.Dispose();
    }

    private sealed class Tool(string program, string[] arguments)
        : TestProcess(program, arguments, new Dictionary<string, string>());
}
