using System.CommandLine;
using System.Text;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.FastPath.Linux;
using Rum.Silo.Reporting;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Maps;

/// <summary><c>rum map</c>.</summary>
internal static class MapCommands
{
    public static Command Build() =>
        new("map", "List, read, export, import and delete shared maps")
        {
            BuildList(),
            BuildGet(),
            BuildExport(),
            BuildImport(),
            CopiesCommands.BuildForMap(),
            BuildDelete(),
        };

    private static ExampleCommand BuildList()
    {
        var command = new ExampleCommand(
            "list",
            "List your tenant's maps, largest first; an operator sees all",
            "rum map list"
        );
        ClusterOptions options = new ClusterOptions().AddTo(command);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using CommandCouncil council = options.OpenCouncil(parsed, cancellation);
                List<SegmentInfo> segments = await SegmentCommands.ListAsync(council);
                MapRow[] maps =
                [
                    .. from segment in segments
                    where segment.Tag?.Kind == SegmentKind.Map
                    group segment by (segment.Tag!.DataName, segment.Tenant) into map
                    let bytes = map.Sum(static partition => partition.Size)
                    orderby bytes descending, map.Key
                    select new MapRow(map.Key.DataName, map.Key.Tenant, bytes, map.Min(static one => one.Copies)),
                ];
                if (parsed.GetValue(options.Json))
                    Report.Json(maps, MapJson.Default.MapRowArray);
                else if (maps.Length == 0)
                    Console.WriteLine("There are no maps. One that RUM 0.2 created is listed after its next use.");
                else
                    Report.Table(["map", "tenant", ">size", ">copies"], maps.Select(CellsOf));
            }
        );
        return command;
    }

    private static string[] CellsOf(MapRow map) =>
        [UserText.Printable(map.Name), UserText.Printable(map.Tenant), ByteSize.Format(map.SizeBytes), $"{map.Copies}"];

    private static Command BuildGet()
    {
        var key = new Argument<string>("key") { Description = "The entry's key" };
        var command = new ExampleCommand(
            "get",
            "Print an entry's value: as text on a terminal, and otherwise byte for byte",
            "rum map get carts ann",
            "rum map get images logo > logo.png"
        )
        {
            key,
        };
        return MapTarget.Bind(command, async target =>
        {
            if (await target.Map.PeekAsync(target.Parsed.GetRequiredValue(key), target.Stop) is not { } stored)
                throw await NoSuchKeyAsync(target);
            PrivateFile.RestrictOutput();
            await using Stream output = Console.OpenStandardOutput();
            if (target.Json)
                Report.Json(MapLine.Of(stored), MapJson.Default.MapLine);
            else if (Console.IsOutputRedirected)
                await output.WriteAsync(stored.Entry.Value);
            else
                Report.Write(Encoding.UTF8.GetString(stored.Entry.Value).Split('\n').Select(UserText.Printable));
        });
    }

    private static Command BuildExport()
    {
        var file = new Argument<string>("file") { Description = "The file to write, or - for standard output" };
        var prefix = new Option<string?>("--prefix")
        {
            Description = "Only the keys that begin with this",
            HelpName = "text",
        };
        var command = new ExampleCommand(
            "export",
            "Write a map's entries as JSON Lines. The file is not encrypted",
            "rum map export carts carts.jsonl",
            "rum map export carts - --prefix a"
        )
        {
            file,
            prefix,
        };
        return MapTarget.Bind(command, async target =>
        {
            await target.RequireAsync();
            string path = target.Parsed.GetRequiredValue(file);
            long count = await MapExport.WriteAsync(
                target.Map.PeekAllAsync(target.Parsed.GetValue(prefix) ?? "", target.Stop),
                path
            );
            if (path != "-")
                Print(target, "exported from", count, 0);
        });
    }

    private static Command BuildImport()
    {
        var file = new Argument<string>("file") { Description = "The file to read, or - for standard input" };
        var command = new ExampleCommand(
            "import",
            """Store an export, or lines such as {"key":"ann","text":"apple"}, in a map. Its other keys stay""",
            "rum map import carts carts.jsonl"
        )
        {
            file,
        };
        return MapTarget.Bind(command, async target =>
        {
            (long stored, long expired) = await MapImport.RunAsync(
                target.Map,
                target.Parsed.GetRequiredValue(file),
                target.Stop
            );
            Print(target, "imported into", stored, expired);
        });
    }

    private static Command BuildDelete()
    {
        var key = new Option<string?>("--key") { Description = "Remove only this entry", HelpName = "key" };
        var command = new ExampleCommand(
            "delete",
            "Delete a map with all its entries, or remove one entry",
            "rum map delete carts",
            "rum map delete carts --key ann"
        )
        {
            key,
        };
        return MapTarget.Bind(command, async target =>
        {
            string? one = target.Parsed.GetValue(key);
            if (one is null)
                await DeleteAsync(target);
            else if (
                await target.Map.PeekAsync(one, target.Stop) is null
                || !await target.Map.RemoveAsync(one, target.Stop)
            )
                throw await NoSuchKeyAsync(target);
            string what = $"{(one is null ? "" : "an entry of ")}map {target.Name}";
            if (target.Json)
                Report.Json(new DoneReport("delete", what), ReportJson.Default.DoneReport);
            else
                Console.WriteLine($"Deleted {what}.");
        });
    }

    private static async Task DeleteAsync(MapTarget target)
    {
        try
        {
            await target.RequireAsync();
        }
        catch (RumSharedMapException e) when (e.Error == RumSharedMapError.DataLost)
        {
            // It exists, and deleting it is how it becomes usable again.
        }
        await target.Map.DeleteAsync(target.Stop);
    }

    private static async Task<CommandFailedException> NoSuchKeyAsync(MapTarget target)
    {
        await target.RequireAsync();
        return new(ExitCode.Failed, $"map {target.Name} has no such key; rum map export {target.Name} - shows all");
    }

    private static void Print(MapTarget target, string done, long entries, long expired)
    {
        if (target.Json)
            Report.Json(new MapTransfer(target.Name, entries, expired), MapJson.Default.MapTransfer);
        else
            Console.WriteLine(
                $"{entries} {(entries == 1 ? "entry" : "entries")} {done} map {target.Name}"
                    + (expired > 0 ? $"; {expired} had expired." : ".")
            );
    }
}
