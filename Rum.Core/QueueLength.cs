namespace Rum.Core;

/// <summary>How full a queue or table is that has a limit.</summary>
/// <param name="Queue">Its name.</param>
/// <param name="Length">What is in it.</param>
/// <param name="Max">What may be at most.</param>
internal readonly record struct QueueLength(string Queue, long Length, long Max);
