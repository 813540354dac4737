using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.Tests;

/// <summary>Lets the test assembly that includes this file plant defects.</summary>
internal static class DefectSwitch
{
    [ModuleInitializer]
    internal static void TurnOn() => PlantedDefects.Enabled = true;
}
