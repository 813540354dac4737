using System.Text.Json.Serialization;

namespace Rum.Cli.Survey;

/// <summary>What <c>rum bench --cluster</c> finds for one silo. Figures that could not be measured are 0.</summary>
/// <param name="Silo">Its number.</param>
/// <param name="Endpoint">Its address.</param>
internal sealed record SiloFigures(int Silo, string Endpoint)
{
    /// <summary>Why it was not measured, or null.</summary>
    public string? Error { get; init; }

    /// <summary>Median time of a request for one page over UDP.</summary>
    public double RoundTripUs { get; init; }

    /// <summary>The MTU of this machine's route to it.</summary>
    public int RouteMtu { get; init; }

    /// <summary>The IP packets in which pages reach it.</summary>
    public int PacketBytesOut { get; init; }

    /// <summary>The IP packets in which pages come from it.</summary>
    public int PacketBytesIn { get; init; }

    /// <summary>Of the requests on an otherwise idle path, the share that got no reply.</summary>
    public double LossPercent { get; init; }

    /// <summary>The speed of this machine's interface toward it, where it has one.</summary>
    public int LinkMbit { get; init; }

    public double FaultP50Us { get; init; }

    public double FaultP99Us { get; init; }

    public double ScanMibPerSecond { get; init; }

    /// <summary>What limits it, and what to change.</summary>
    public IReadOnlyList<string> Advice => SurveyAdvice.For(this);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(SiloFigures))]
internal sealed partial class SurveyJson : JsonSerializerContext;
