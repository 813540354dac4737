using Microsoft.Extensions.Logging;
using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Cli.Agent;

/// <summary>The settings of <c>rum agent</c>, checked.</summary>
/// <param name="Dpdk">The port.</param>
/// <param name="Socket">Where programs connect.</param>
/// <param name="Cpu">The CPU of the forwarding thread, -1 for any.</param>
/// <param name="LogLevel">What is logged.</param>
/// <param name="LogJson">Whether messages are JSON objects.</param>
internal sealed record AgentSettings(DpdkOptions Dpdk, string Socket, int Cpu, LogLevel LogLevel, bool LogJson);
