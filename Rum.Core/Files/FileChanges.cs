namespace Rum.Core;

/// <summary>Which members of a <see cref="FileFacts"/> a call sets.</summary>
[Flags]
internal enum FileChanges
{
    None = 0,
    Mode = 1,
    User = 2,
    Group = 4,
    Modified = 8,
    Accessed = 16,

    /// <summary>The call does not wait for the silos. The file's next flush stores the change.</summary>
    Lazily = 32,
}
