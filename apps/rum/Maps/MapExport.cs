using System.Text.Json;
using Rum.Cli.Snapshots;
using Rum.FastPath.Linux;

namespace Rum.Cli.Maps;

/// <summary>Writes a map's entries as JSON Lines.</summary>
internal static class MapExport
{
    public const int Format = 1;

    /// <summary>Returns the number of entries. An earlier export is replaced only by a complete one.</summary>
    public static async Task<long> WriteAsync(IAsyncEnumerable<StoredEntry> entries, string path)
    {
        if (path == "-" || ExportCommand.IsPipeOrDevice(path))
        {
            await using FileStream output = PrivateFile.OpenOutput(path, bufferSize: 1 << 16);
            return await WriteAsync(entries, output);
        }
        using DurableFile file = DurableFile.Begin(path);
        long count = await WriteAsync(entries, file.Stream);
        file.Commit();
        return count;
    }

    /// <summary>A file that only its owner can read, and that is deleted when it is closed.</summary>
    public static FileStream CreateTemporary(string prefix) =>
        new(
            $"{prefix}.{Path.GetRandomFileName()}",
            new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.ReadWrite,
                Options = FileOptions.DeleteOnClose,
                UnixCreateMode = PrivateFile.Mode,
            }
        );

    private static async Task<long> WriteAsync(IAsyncEnumerable<StoredEntry> entries, Stream output)
    {
        long count = 0;
        Write(new() { RumMapExport = Format });
        await foreach (StoredEntry entry in entries)
        {
            Write(MapLine.Of(entry));
            count++;
        }
        Write(new() { Entries = count });
        return count;

        void Write(MapLine line)
        {
            output.Write(JsonSerializer.SerializeToUtf8Bytes(line, MapJson.Default.MapLine));
            output.Write("\n"u8);
        }
    }
}
