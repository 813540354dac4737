namespace Rum.FastPath.Drivers;

/// <summary>
/// A driver that shares its port with others, so that it receives only encrypted frames whose key id is in its range.
/// </summary>
internal interface IKeyNumberRange
{
    /// <summary>Moves a random key id into the range. Any thread.</summary>
    uint Fit(uint number);
}
