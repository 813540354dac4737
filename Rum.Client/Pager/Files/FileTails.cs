namespace Rum.Pager.Files;

/// <summary>
/// For the files that were written in parts of pages lately the page of the last such write, as it is on the silos: who
/// appends to a log needs not read its last page again for each record. Nobody else writes a directory, so the page is
/// what it was until something else is done to the file here.
/// </summary>
internal sealed unsafe class FileTails(PageBuffers buffers)
{
    private const int Max = 64;

    private struct Tail
    {
        public FileRecord? File;
        public long Page;
        public byte* Image;
    }

    private readonly Tail[] _tails = new Tail[Max];
    private int _next;

    /// <summary>Keeps a page's image, whose buffer is this one's from now on; another file's may go for it.</summary>
    public void Keep(FileRecord file, long page, byte* image)
    {
        Forget(file);
        _next = (_next + 1) % Max;
        if (_tails[_next].File is { } other)
            Forget(other);
        _tails[_next] = new Tail
        {
            File = file,
            Page = page,
            Image = image,
        };
        file.Tail = _next;
    }

    /// <summary>The image of a page, whose buffer is the caller's then; false: it isn't known.</summary>
    public bool TryTake(FileRecord file, long page, out byte* image)
    {
        image = null;
        if (file.Tail < 0 || _tails[file.Tail].Page != page)
            return false;
        image = _tails[file.Tail].Image;
        _tails[file.Tail] = default;
        file.Tail = -1;
        return true;
    }

    /// <summary>Pages of a file are written as wholes.</summary>
    public void Forget(FileRecord file, long page, int count)
    {
        if (file.Tail >= 0 && _tails[file.Tail].Page >= page && _tails[file.Tail].Page < page + count)
            Forget(file);
    }

    /// <summary>Something else is done to a file.</summary>
    public void Forget(FileRecord file)
    {
        if (file.Tail < 0)
            return;
        buffers.Give(_tails[file.Tail].Image);
        _tails[file.Tail] = default;
        file.Tail = -1;
    }
}
