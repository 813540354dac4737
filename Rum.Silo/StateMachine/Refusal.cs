using Rum.Core;

namespace Rum.Silo.StateMachine;

/// <summary>Why a command can't be carried out.</summary>
internal readonly record struct Refusal(RumError Error, string Message);
