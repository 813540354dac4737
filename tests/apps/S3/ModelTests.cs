namespace Rum.Tests;

/// <summary>Everything in S3's service model is honoured, or refused with nothing changed.</summary>
public sealed class ModelTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private const string Model = "../../../botocore/botocore/data/s3/2006-03-01/service-2.json";

    [Fact]
    [Trait("kind", "long")]
    public Task Each_operation_parameter_header_and_element_has_an_effect_or_is_refused()
    {
        string model = Path.GetFullPath(Model, AppContext.BaseDirectory);
        Needs.Installed(File.Exists(model), "conda-forge's botocore 1.43, by micromamba");
        Needs.Program("python3");
        string script = Path.Combine(AppContext.BaseDirectory, "Scripts", "model_walk.py");
        return ClientProgram.RunAsync(fixture.Server, "python3", ["-B", script, model]);
    }
}
