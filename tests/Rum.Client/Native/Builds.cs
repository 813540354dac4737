namespace Rum.Native.Tests;

/// <summary>The ways to build a program without librum.so, named by the extension of the result.</summary>
internal static class Builds
{
    /// <summary>Empty if the result has no extension.</summary>
    public static string[] CommandFor(string source, string result)
    {
        return Path.GetExtension(result) switch
        {
            "" => [],
            ".dynamic" => C("gcc"),
            ".direct" => C("gcc", "-DDIRECT"),
            ".static" => C("gcc", "-static", "-DSTATIC"),
            ".static-direct" => C("gcc", "-static", "-DSTATIC", "-DDIRECT"),
            ".static-pie" => C("gcc", "-static-pie"),
            ".musl" => C("musl-gcc"),
            ".musl-static" => C("musl-gcc", "-static"),
            ".go-static" => Go("exe"),
            // Go compiles its standard library again for this mode, which is faster without debug information.
            ".go-pie" => Go("pie", "-gcflags=all=-dwarf=false"),
            ".pascal-static" => Pascal("STATIC"),
            ".pascal-dynamic" => Pascal("DYNAMIC"),
            var other => throw new ArgumentException($"there is no build named {other}"),
        };

        string[] C(string compiler, params string[] options)
        {
            Needs.Program(compiler);
            string[] usual = ["-std=c11", "-D_GNU_SOURCE", "-DWITHOUT_LIBRUM", "-O1", "-Wall", "-Wextra", "-Werror"];
            return [compiler, .. usual, .. options, $"-I{NativePrograms.Root}/include", "-o", result, source + ".c"];
        }

        string[] Pascal(string linking)
        {
            Needs.Program("fpc");
            return
            [
                "fpc",
                "-O2",
                $"-d{linking}",
                $"-FU{Path.GetDirectoryName(result)}",
                $"-o{result}",
                source + ".pas",
            ];
        }

        string[] Go(string mode, params string[] options)
        {
            Needs.Program("go");
            string[] go = ["env", "CGO_ENABLED=0", $"GOCACHE={NativePrograms.Root}/artifacts/go-cache", "go"];
            return [.. go, "build", $"-buildmode={mode}", .. options, "-o", result, source + ".go"];
        }
    }
}
