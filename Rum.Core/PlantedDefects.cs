namespace Rum.Core;

/// <summary>
/// Decides whether the <c>*Defect</c> options take effect. Tests plant defects to prove that their checkers notice
/// them. Only test assemblies contain code that turns this on, so in a release every such option reads as None.
/// </summary>
internal static class PlantedDefects
{
    public static bool Enabled { get; set; }

    /// <summary>The defect in a test process, and None everywhere else.</summary>
    public static T InTests<T>(T defect)
        where T : struct, Enum => Enabled ? defect : default;
}
