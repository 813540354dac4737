using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>For a session of the engine's store that goes through its log, and carries out no commands.</summary>
internal sealed class NoFunctions : SessionFunctionsBase<Empty, Empty, Empty>;
