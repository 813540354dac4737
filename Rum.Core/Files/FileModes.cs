namespace Rum.Core;

/// <summary>The bits of a file's mode, as in <c>inode(7)</c>.</summary>
internal static class FileModes
{
    public const uint KindMask = 0xF000,
        Fifo = 0x1000,
        Folder = 0x4000,
        Regular = 0x8000,
        SymbolicLink = 0xA000,
        Socket = 0xC000;

    /// <summary>07777.</summary>
    public const uint PermissionMask = 0xFFF;

    /// <summary>0644, for a file whose creator has given no mode.</summary>
    public const uint Default = Regular | 0x1A4;

    /// <summary>0755.</summary>
    public const uint DefaultFolder = Folder | 0x1ED;
}
