namespace Rum.Native.Tests;

/// <summary>The programs with a small silo for one class, whose tests may fill it.</summary>
public sealed class ProgramsWithOwnSilo() : NativePrograms("256M");
