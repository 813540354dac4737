using System.Text.Json.Serialization;

namespace Rum.Silo.Reporting;

/// <summary>Serializers of /rum/api/health and /rum/api/placement. Add fields, never rename them.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ClusterHealth))]
[JsonSerializable(typeof(RingPicture))]
internal sealed partial class HealthJson : JsonSerializerContext;
