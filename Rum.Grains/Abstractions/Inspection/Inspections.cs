using Orleans.CodeGeneration;

namespace Rum.Grains.Inspection;

// What Orleans' dashboard shows under Grain Details. It calls every method named GetState of a grain's interfaces and
// prints the result as JSON, so these are written for people, and are no contract for programs.

/// <summary>A segment grain, keyed as <see cref="ISegmentGrain"/> or by the segment's number or name.</summary>
[Alias("rum.ISegmentInspection")]
[Version(1)]
internal interface ISegmentInspection : IGrainWithStringKey
{
    [Alias("GetState")]
    Task<Dictionary<string, object>> GetState();
}

/// <summary>A session grain.</summary>
[Alias("rum.ISessionInspection")]
[Version(1)]
internal interface ISessionInspection : IGrainWithStringKey
{
    [Alias("GetState")]
    Task<Dictionary<string, object>> GetState();
}
