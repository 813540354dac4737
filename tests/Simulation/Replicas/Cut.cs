namespace Rum.Simulation.Replicas;

/// <summary>Which way nothing comes through between a writer and one of the silos that hold its pages.</summary>
public enum Cut
{
    There,
    Back,
    Both,
}
