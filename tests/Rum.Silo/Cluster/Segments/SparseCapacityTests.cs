using System.Globalization;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// Files and allocations share one silo of 64 MiB. The silo is no voter, so it learns of allocations only with its
/// next heartbeat.
/// </summary>
public sealed class SparseCapacityTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly TestCluster _cluster = new(2) { Witnesses = 1, Memory = "64M" };

    public void Dispose()
    {
        _cluster.Dispose();
        _directory.Dispose();
    }

    [Fact]
    public async Task An_allocation_gets_exactly_the_capacity_that_files_leave()
    {
        await _cluster.StartAllAsync();
        Assert.Equal(40, await WriteFileAsync(40));
        await Eventually.Async(
            async () => (await _cluster.StatusAsync()).Silos.Sum(static silo => silo.SparseBytes) >= 40 << 20,
            "the status counts the file"
        );
        using RemoteCouncil council = _cluster.Council();
        Result refused = await AllocateAsync(council, 25);
        Assert.Equal(RumError.OutOfMemory, refused.Error);
        Assert.Contains("hold files and sparse segments", refused.Message);
        Assert.Equal("", (await AllocateAsync(council, 23)).Message);
    }

    [Fact]
    public async Task Files_never_take_what_was_granted_a_moment_before()
    {
        await _cluster.StartAllAsync();
        Assert.Equal(1, await WriteFileAsync(1));
        using RemoteCouncil council = _cluster.Council();
        Assert.Equal("", (await AllocateAsync(council, 52)).Message);
        Assert.InRange(await WriteFileAsync(64), 11, 12);
    }

    private static async Task<Result> AllocateAsync(RemoteCouncil council, long mebibytes)
    {
        SessionId session = await TestCluster.OpenSessionAsync(council, CouncilMachine.LeaseMsMax);
        var allocate = new Allocate(session, 0, mebibytes << 20, 1, default, default);
        Result result = null!;
        uint counter = 0;
        await Eventually.Async(
            async () =>
            {
                var request = new CommandRequest(new RequestId(session, 0, ++counter), allocate);
                result = ((CommandAnswer)await council.AskAsync(request, default)).Result;
                return result.Error != RumError.Pending;
            },
            "the allocation is granted or refused"
        );
        return result;
    }

    // Returns how many MiB were written.
    private async Task<int> WriteFileAsync(int mebibytes)
    {
        string program = _directory.File("files");
        using NativeProgram writer = NativeProgram.Start(
            File.Exists(program) ? program : NativeProgram.CompileOwn("files", _directory),
            new Dictionary<string, string> { ["RUM_MACHINES"] = _cluster.Machines },
            "fill",
            $"{mebibytes}"
        );
        await writer.WaitForAsync(" written");
        await writer.ExitAsync();
        return int.Parse(
            writer.Lines.Single(static it => it.Contains(" written:")).Split(' ')[0],
            CultureInfo.InvariantCulture
        );
    }
}
