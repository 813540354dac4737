namespace Rum.Silo.Snapshots;

/// <summary>What a restore does with segments that have the keys of its own.</summary>
internal enum Replacing
{
    /// <summary>It refuses to begin.</summary>
    Nothing,

    /// <summary>They stay as they are until the new ones are whole: there must be room for both.</summary>
    WhenWhole,

    /// <summary>They are freed first. If the restore comes to nothing after that, they are gone.</summary>
    First,
}
