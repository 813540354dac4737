using System.Globalization;

namespace Rum.Core.Cache;

/// <summary>
/// Notes which pages a program uses, for the simulator of the cache (bench/Cache). A file begins with
/// <see cref="Magic"/>; each use that the pager saw is a number behind it, seven bits a byte, the lowest first, the top
/// bit set where more follow: two bits of <see cref="PageUse.Before"/>, two of <see cref="PageUse.After"/>, and above
/// them the page less the one before, zigzag.
/// </summary>
/// <remarks>
/// One thread. The file is opened for each part that is written: the program may close all descriptors.
/// </remarks>
internal sealed class PageTraceWriter
{
    private const int NumberMax = 10;

    private readonly byte[] _buffer = new byte[4096];
    private readonly string _path;
    private long _last;
    private int _used;
    private bool _failed;

    /// <summary>
    /// Makes the file <paramref name="path"/>, with the process's number behind its name: programs that it starts have
    /// one of their own. Throws where that can't be.
    /// </summary>
    public PageTraceWriter(string path)
    {
        _path = string.Create(CultureInfo.InvariantCulture, $"{path}.{Environment.ProcessId}");
        File.WriteAllBytes(_path, Magic);
    }

    /// <summary>How each file begins.</summary>
    public static ReadOnlySpan<byte> Magic => "rum pages 2\n"u8;

    /// <summary>A thread touched a page that was not mapped.</summary>
    public void Use(PageUse use)
    {
        if (_used > _buffer.Length - NumberMax)
            Flush();
        long step = use.Page - _last;
        _last = use.Page;
        ulong number = (ulong)(step << 1 ^ step >> 63) << 4 | (uint)(use.After << 2 | use.Before);
        for (; number >= 0x80; number >>= 7)
            _buffer[_used++] = (byte)(number | 0x80);
        _buffer[_used++] = (byte)number;
    }

    /// <summary>Writes what is noted so far.</summary>
    public void Flush()
    {
        try
        {
            // A trace with a hole would be a wrong one.
            if (!_failed)
                File.AppendAllBytes(_path, _buffer.AsSpan(0, _used));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _failed = true;
        }

        _used = 0;
    }
}
