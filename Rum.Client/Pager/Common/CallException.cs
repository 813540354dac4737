using Rum.Core;

namespace Rum.Pager.Common;

/// <summary>
/// A call that failed, with its code. Never leaves the library: the C ABI turns it into a code and words.
/// </summary>
internal sealed class CallException(RumError error, string message) : Exception(message)
{
    /// <summary>The code.</summary>
    public RumError Error { get; } = error;

    /// <summary>Whether a silo of an older release could not read the request.</summary>
    public bool IsUnreadable { get; init; }
}
