using System.Runtime.InteropServices;

namespace Rum.Mount;

/// <summary>
/// One <c>open</c> for writing. As on other file systems, each learns once of a write that failed late.
/// </summary>
internal sealed class Opening(WrittenFile file)
{
    public WrittenFile File => file;

    /// <summary>The file's count of such failures when this opening last learned of one.</summary>
    public int FailuresSeen { get; set; } = file.Failures;

    /// <summary>Null for an opening that only reads.</summary>
    public static Opening? Of(nint handle) => handle == 0 ? null : GCHandle<Opening>.FromIntPtr(handle).Target;

    public static void Free(nint handle) => GCHandle<Opening>.FromIntPtr(handle).Dispose();

    public nint ToHandle() => GCHandle<Opening>.ToIntPtr(new(this));
}
