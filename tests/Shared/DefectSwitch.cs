using Rum.Core;

namespace Rum.Tests;

/// <summary>Lets the test assembly that has this fixture plant defects.</summary>
public sealed class DefectSwitch
{
    public DefectSwitch() => PlantedDefects.Enabled = true;
}
