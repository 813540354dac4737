using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Cli.Snapshots;
using Rum.Core;
using Rum.Silo.Snapshots.Files;

namespace Rum.Cli.Files;

/// <summary><c>rum publish</c>.</summary>
internal static class PublishCommand
{
    public static Command Build()
    {
        var name = new Argument<string>("name") { Description = "The name that readers follow" };
        var path = new Argument<string>("path") { Description = "A local file or directory" };
        Option<int?> copies = MountCommands.CopiesOption(
            "Copies of each page, 1 to 5 (default: as the last version, or the cluster)"
        );
        var cluster = new ClusterOptions();
        var command = new ExampleCommand(
            "publish",
            "Make a file or a tree the next version of a name, in one step. Only what has changed is stored",
            "rum publish model ./model",
            "rum publish prices prices.bin"
        )
        {
            name,
            path,
            copies,
            cluster.Machines,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                var progress = new ByteProgress();
                await SnapshotWork.RunAsync(
                    () => Task.Run(() => MountCommands.Explained(Publish), CancellationToken.None),
                    progress,
                    "stopped; nothing was published"
                );

                void Publish()
                {
                    string target = parsed.GetRequiredValue(name);
                    LocalEntry source = LocalEntry.Scan(parsed.GetRequiredValue(path));
                    if (source is { IsFolder: false, Length: 0 or > Layout.MaxSegmentSize })
                        throw new IOException(
                            $"{source.Path} must have between 1 byte and 16 TiB to be a version; publish a "
                                + "directory with it instead"
                        );
                    using FileSession session = FileSession.Start("publish", parsed.GetValue(cluster.Machines), target);
                    using FileTree draft = FileTree.BeginDraft(
                        target,
                        source.IsFolder ? 0 : source.Length,
                        parsed.GetValue(copies) ?? 0
                    );
                    var upload = new TreeUpload(UploadMode.Mirror, progress, stop.Token);
                    upload.Run(source, draft.Root);
                    stop.Token.ThrowIfCancellationRequested();
                    draft.Publish();
                    Console.WriteLine(
                        $"Published version {draft.Version} of '{UserText.Printable(target)}': "
                            + $"{ByteText.Format(source.TotalBytes)}, of which "
                            + $"{ByteText.Format(upload.StoredBytes)} were stored anew."
                    );
                }
            }
        );
        return command;
    }
}
