using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cli.Commands;

/// <summary><c>rum segment delete</c>.</summary>
internal sealed class SegmentDeletion(CommandCouncil council, bool json)
{
    // A map's server opens a partition again as soon as a client asks for it.
    private const int EvictionsMax = 5;

    public async Task DeleteAsync(SegmentInfo info)
    {
        if (info.Key == UInt128.Zero)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"{info.Id} is anonymous memory of {info.Owner}; it is freed when its program frees it or exits"
            );
        }
        if (info.Owner.Value != 0)
            throw new CommandFailedException(
                ExitCode.Failed,
                $"{info.Tag?.Title ?? $"{info.Id}"} is being restored by {info.Owner}; "
                    + "it is freed if that restore is cancelled"
            );
        // A published version that has readers stays as a superseded one.
        bool isCurrentVersion =
            info.Flags.HasFlag(VersionFlags.Published) && !info.Flags.HasFlag(VersionFlags.Superseded);
        await council.DecideAsync(
            new Free(default, info.Id, default),
            accepted: isCurrentVersion ? [RumError.NotFound, RumError.SegmentBusy] : [RumError.NotFound]
        );
        Print([info]);
    }

    /// <summary>A segment that a program still has open stays, and makes the command fail after the others.</summary>
    public async Task DeleteDamagedAsync()
    {
        List<SegmentInfo> deleted = [];
        List<string> refusals = [];
        foreach (SegmentInfo info in await new DamagedData(council).FindNamedAsync())
        {
            if (await FreeAsync(info) is { Error: RumError.SegmentBusy } busy)
                refusals.Add(busy.Message);
            else
                deleted.Add(info);
        }
        if (deleted.Count > 0 || refusals.Count == 0)
            Print(deleted);
        if (refusals.Count > 0)
            throw new CommandFailedException(
                ExitCode.Failed,
                $"{string.Join('\n', refusals)}\nStop those programs, and run this command again"
            );
    }

    private async Task<Result> FreeAsync(SegmentInfo info)
    {
        for (int evictions = 0; ; evictions++)
        {
            Result freed = await council.DecideAsync(
                new Free(default, info.Id, default),
                accepted: [RumError.NotFound, RumError.SegmentBusy]
            );
            if (freed.Error != RumError.SegmentBusy || info.Tag?.Kind != SegmentKind.Map || evictions == EvictionsMax)
                return freed;
            // The writer of a partition is a silo, which opens its other partitions again with a new session.
            SegmentAnswer? shown = await council.FindAsync<SegmentAnswer>(new ShowSegment(default, info.Id));
            if (shown?.Details?.Info.Writer is { Value: not 0 } server)
                await SessionCommands.TryCloseAsync(council, server);
        }
    }

    private void Print(List<SegmentInfo> deleted)
    {
        if (json)
        {
            string names = string.Join(", ", deleted.Select(static it => $"segment {it.Id.Value}"));
            Report.Json(new DoneReport("delete", names), ReportJson.Default.DoneReport);
            return;
        }
        foreach (SegmentInfo info in deleted)
            Console.WriteLine(
                $"Deleted {info.Tag?.Title ?? $"segment {info.Id.Value}"} ({ByteSize.Format(info.Size)})."
            );
        if (deleted.Count == 0)
            Console.WriteLine("No segment has lost pages for good; nothing was changed.");
    }
}
