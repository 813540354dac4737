namespace Rum.Sqlite.Files;

/// <summary>A range of a file, and where in a buffer its bytes begin: <c>struct piece</c> of Vfs/vfs.h.</summary>
internal readonly record struct WrittenPiece(long Offset, int Start, int Bytes);
