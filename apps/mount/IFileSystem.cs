using Rum.Core;

namespace Rum.Mount;

/// <summary>
/// What the kernel asks of every mount. It names a file by its <see cref="FileFacts.Handle"/>, from a lookup until it
/// forgets it. Any thread; calls block, and throw what <see cref="FileError"/> reports.
/// </summary>
internal interface IFileSystem
{
    const ulong Root = 1;

    /// <summary>For what changes only by the kernel's own requests.</summary>
    const double ForEver = 1e9;

    /// <summary>How long the kernel may keep a node's attributes, and a folder's entries.</summary>
    double CachedSeconds(ulong node);

    /// <summary>Counts one more lookup of an entry; null if there is none.</summary>
    FileFacts? Lookup(ulong parent, string name);

    void Forget(ulong node, long lookups);

    FileFacts Describe(ulong node);

    byte[] ReadLink(ulong node);

    IEnumerable<(string Name, long Number, uint Mode)> List(ulong node);

    /// <summary>Opens a file or folder. Returns what the kernel passes on to the requests of this opening.</summary>
    nint Open(ulong node, bool writes);

    void Release(ulong node, nint opening);

    int Read(ulong node, long offset, Span<byte> to);

    (long TotalBytes, long FreeBytes, long Files, long FilesMax) Measure();
}
