namespace Rum.FastPath.Keys;

/// <summary>
/// A key file can't be read or made, or keys can't be used here; the message says why and what to do.
/// </summary>
internal sealed class KeyFileException(string message) : IOException(message);
