using System.Globalization;
using Rum.S3.Http;

namespace Rum.S3.Operations;

/// <summary>The bytes of an object that are asked for.</summary>
internal readonly record struct ByteRange(long Start, long Length)
{
    private const string Unit = "bytes=";

    /// <summary>
    /// Reads a Range header; null: it isn't one that is understood, and all is sent. Throws where there are no such
    /// bytes.
    /// </summary>
    public static ByteRange? Parse(string? text, long size)
    {
        if (text is null || !text.StartsWith(Unit, StringComparison.Ordinal) || text.Contains(','))
            return null;
        string[] ends = text[Unit.Length..].Split('-');
        if (ends.Length != 2)
            return null;
        long start,
            end;
        if (ends[0].Length == 0)
        {
            if (!Number(ends[1], out long last))
                return null;
            if (last == 0)
                throw Unsatisfiable(size);
            (start, end) = (Math.Max(0, size - last), size - 1);
        }
        else
        {
            if (!Number(ends[0], out start))
                return null;
            end = size - 1;
            if (ends[1].Length > 0)
            {
                if (!Number(ends[1], out long said) || said < start)
                    return null;
                end = Math.Min(said, end);
            }
        }
        return start < size ? new ByteRange(start, end - start + 1) : throw Unsatisfiable(size);
    }

    /// <summary>Reads x-amz-copy-source-range, which must name both ends within the source; null: all of it.</summary>
    public static ByteRange OfSource(string? text, long size)
    {
        if (text is null)
            return new ByteRange(0, size);
        if (
            !text.StartsWith(Unit, StringComparison.Ordinal)
            || text[Unit.Length..].Split('-') is not [string from, string to]
            || !Number(from, out long first)
            || !Number(to, out long last)
            || last < first
        )
            throw S3Error.InvalidArgument("x-amz-copy-source-range must be bytes=FIRST-LAST, counted from 0.");
        return last < size
            ? new ByteRange(first, last - first + 1)
            : throw S3Error.InvalidArgument($"The range {text} is not valid for a source object of {size} bytes.");
    }

    private static S3Error Unsatisfiable(long size) => new(416, "InvalidRange", $"The object has {size} bytes.");

    private static bool Number(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
