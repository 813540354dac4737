namespace Rum.Pager.Files;

/// <summary>What is to be done when a request ends.</summary>
internal enum FileStep : byte
{
    Read,

    /// <summary>A page of which a part is to be written.</summary>
    ReadToWrite,
    Write,
    Drop,

    /// <summary>The page of the table that has a file's entry, for a reader.</summary>
    Look,

    /// <summary>A page of the table.</summary>
    Table,
    TakeOver,
}

/// <summary>A request at the silos. Its number is its cookie.</summary>
internal unsafe struct FileRequest
{
    public FileOperation? Operation;

    /// <summary>Null: the request is free.</summary>
    public RemoteDirectory? Directory;
    public TablePage? Table;

    /// <summary>Reads: where the first page goes, or the part of it. Parts to write: where they come from.</summary>
    public byte* Buffer;

    /// <summary>A buffer of <see cref="PageBuffers"/>, given back at the end; null: none.</summary>
    public byte* Own;

    /// <summary>The first page of the segment.</summary>
    public long Page;

    /// <summary>Pages that are written or dropped.</summary>
    public int Pages;

    /// <summary>Ends that haven't come yet: a read has one for each page.</summary>
    public int Left;

    /// <summary>The part of a single page; <see cref="PartBytes"/> 0: pages are whole.</summary>
    public ushort PartStart,
        PartBytes;
    public FileStep Step;

    /// <summary>When it was begun.</summary>
    public long SinceNs;

    /// <summary>The next free one; -1: none.</summary>
    public int Next;
}
