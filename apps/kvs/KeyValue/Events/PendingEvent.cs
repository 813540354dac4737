namespace Rum.KeyValue.Events;

/// <summary>What is known before a command runs, for its events.</summary>
/// <param name="Rule">For this form of the command.</param>
/// <param name="BeganMs">In milliseconds since 1970.</param>
/// <param name="Probed">The reply to the rule's probe; null: not asked, so the command counts as a change.</param>
internal readonly record struct PendingEvent(KeyEventRule Rule, long BeganMs, byte[]? Probed);
