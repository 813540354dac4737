namespace Rum.Core.Council;

/// <summary>What silos with keys do with who has none, as the council has decreed it for all of them.</summary>
internal enum SecurityRule : byte
{
    /// <summary>Nothing was decreed: as each of them was started.</summary>
    AsStarted,

    /// <summary>Keys are taken from who has them, and used by silos among themselves no more.</summary>
    None,

    /// <summary>Who has none is served, too.</summary>
    Accept,

    /// <summary>Who has none isn't answered.</summary>
    Require,
}

/// <summary>An operator says what silos with keys do with who has none.</summary>
internal sealed record Secure(SecurityRule Rule) : Command;
