namespace Rum.Core.Council.Machine;

/// <summary>Why a command can't be carried out.</summary>
internal readonly record struct Refusal(RumError Error, string Message);
