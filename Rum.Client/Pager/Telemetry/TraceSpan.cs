namespace Rum.Pager.Telemetry;

/// <summary>Something that took time, for a trace. Times are of the monotonic clock.</summary>
/// <param name="Name">rum.fault, rum.allocate.</param>
/// <param name="BeganNs">When it began.</param>
/// <param name="EndedNs">When it ended.</param>
/// <param name="Error">Empty: it went well.</param>
/// <param name="Tags">What else there is to say.</param>
internal sealed record TraceSpan(
    string Name,
    long BeganNs,
    long EndedNs,
    string Error,
    params (string Key, string Value)[] Tags
);
