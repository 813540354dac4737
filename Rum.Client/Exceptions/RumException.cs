using Rum.Core;

namespace Rum;

/// <summary>
/// A call to RUM failed. The message names the cause and the next step; docs/reference/errors.md has both for every
/// code.
/// </summary>
public class RumException : IOException
{
    // Orleans carries Data to a grain's caller, but no fields.
    private const string ErrorKey = "Rum.Error";

    /// <summary>Makes an exception for an error code.</summary>
    public RumException(RumError error, string message, Exception? inner = null)
        : base(message, inner) => Data[ErrorKey] = (int)error;

    /// <summary>The code, as in rum.h.</summary>
    public RumError Error => Data[ErrorKey] is int error ? (RumError)error : default;
}
