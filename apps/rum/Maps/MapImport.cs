using System.Text;
using System.Text.Json;
using Rum.SharedMap.Wire;

namespace Rum.Cli.Maps;

/// <summary>Stores JSON Lines in a map. It reads them twice, so that invalid input changes nothing.</summary>
internal static class MapImport
{
    // Enough for the longest value in Base64.
    private const int LineBytesMax = 16 << 20;

    public static async Task<(long Stored, long Expired)> RunAsync(
        RumSharedMap map,
        string path,
        CancellationToken stop
    )
    {
        await using Stream input = path == "-" ? Console.OpenStandardInput() : File.OpenRead(path);
        await using FileStream? copy = input.CanSeek
            ? null
            : MapExport.CreateTemporary(Path.Combine(Path.GetTempPath(), "rum-map"));
        long total = await Task.Run(() => Read(input, copy).LongCount(), stop).WaitAsync(stop),
            stored = 0;
        (copy ?? input).Position = 0;
        try
        {
            await map.SendAllAsync(Unexpired(), stop);
        }
        catch (RumSharedMapException e)
        {
            throw new RumSharedMapException(e.Error, $"{e.Message}\nThe import is incomplete; it can be run again.");
        }
        return (stored, total - stored);

        IEnumerable<(string, MapRequest)> Unexpired()
        {
            foreach (
                (string key, MapRequest? set) in Read(copy ?? input, null).Where(static one => one.Set is not null)
            )
            {
                stored++;
                yield return (key, set!.Value);
            }
        }
    }

    // An entry that has expired has no set.
    private static IEnumerable<(string Key, MapRequest? Set)> Read(Stream input, Stream? copy)
    {
        (long number, long entries, bool awaitsEnd) = (0, 0, false);
        foreach (ReadOnlyMemory<byte> text in LinesOf(input, copy))
        {
            number++;
            if (number == 1 && text.Span is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
                throw Invalid("the input is UTF-16; save it as UTF-8");
            ReadOnlySpan<byte> json = text.Span[
                (text.Span.StartsWith(Encoding.UTF8.Preamble) ? Encoding.UTF8.Preamble.Length : 0)..
            ];
            if (json.Trim(" \t\r"u8).IsEmpty)
                continue;
            (MapLine? line, MapRequest? set) = Parse(json, number);
            switch (line)
            {
                case { Key: { } key }:
                    entries++;
                    yield return (key, set);
                    break;
                case { RumMapExport: MapExport.Format } when !awaitsEnd:
                    (entries, awaitsEnd) = (0, true);
                    break;
                case { RumMapExport: > MapExport.Format }:
                    throw Invalid("a later version of RUM wrote this export; upgrade rum");
                case { Entries: { } expected } when expected != entries:
                    throw Invalid($"line {number} expects {expected} entries, but there are {entries}");
                case { Entries: not null }:
                    awaitsEnd = false;
                    break;
                default:
                    throw Invalid($"line {number} has no key");
            }
        }
        if (awaitsEnd || number == 0)
            throw Invalid("the input is empty or truncated; export the map again");
    }

    private static (MapLine?, MapRequest?) Parse(ReadOnlySpan<byte> text, long number)
    {
        try
        {
            MapLine? line = JsonSerializer.Deserialize(text, MapJson.Default.MapLine);
            if (line?.Key is null)
                return (line, null);
            if ((line.Base64 is null) == (line.Text is null))
                throw Invalid($"line {number} needs either base64 or text");
            if (
                line
                is { ExpiresMs: <= 0 or > MapLimits.LifetimeMsMax }
                    or { SlidingMs: <= 0 or > MapLimits.LifetimeMsMax }
            )
                throw Invalid($"line {number} has a time that is out of range");
            long? lifetimeMs = line.ExpiresMs - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            MapRequest set = RumSharedMap.SetRequest(
                line.Key,
                line.Base64 ?? Encoding.UTF8.GetBytes(line.Text!),
                default
            ) with
            {
                LifetimeMs = lifetimeMs ?? 0,
                SlidingMs = line.SlidingMs ?? 0,
                Flags = line.Cache == true ? MapFlags.Evictable : MapFlags.None,
            };
            return (line, lifetimeMs <= 0 ? null : set);
        }
        catch (JsonException e)
        {
            throw Invalid(
                $"line {number} is invalid at byte {e.BytePositionInLine}; rum map import --help shows the format"
            );
        }
        catch (ArgumentException e)
        {
            throw Invalid($"line {number}: {e.Message}");
        }
    }

    // Each line is valid until the next.
    private static IEnumerable<ReadOnlyMemory<byte>> LinesOf(Stream input, Stream? copy)
    {
        byte[] buffer = new byte[LineBytesMax];
        int filled = 0;
        while (input.Read(buffer.AsSpan(filled)) is > 0 and int read)
        {
            copy?.Write(buffer, filled, read);
            Memory<byte> rest = buffer.AsMemory(0, filled + read);
            for (int end; (end = rest.Span.IndexOf((byte)'\n')) >= 0; rest = rest[(end + 1)..])
                yield return rest[..end];
            rest.CopyTo(buffer);
            if ((filled = rest.Length) == buffer.Length)
                throw Invalid($"a line is longer than {LineBytesMax >> 20} MiB");
        }
        if (filled > 0)
            yield return buffer.AsMemory(0, filled);
    }

    private static CommandFailedException Invalid(string why) => new(ExitCode.Failed, $"nothing was imported: {why}");
}
