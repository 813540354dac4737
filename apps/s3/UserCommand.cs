using System.CommandLine;
using System.Xml;
using System.Xml.Linq;
using Rum.Cli;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.FastPath.Linux;
using Rum.S3.Http;
using Rum.S3.Operations;
using Rum.S3.Signing;

namespace Rum.S3;

/// <summary><c>rum-s3 user</c>: keys of a server that runs, which takes them from then on.</summary>
internal sealed class UserCommand : Command, IExamples
{
    private readonly Option<string?> _url = new("--url")
    {
        Description = "The server's URL (default: AWS_ENDPOINT_URL, else http://127.0.0.1:9000)",
        HelpName = "url",
        Recursive = true,
    };

    public UserCommand()
        : base(
            "user",
            "List, add and remove users of a running server. Requires an owner's credentials: "
                + "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or RUM_S3_ACCESS_KEY and RUM_S3_SECRET_KEY"
        )
    {
        Options.Add(_url);
        var name = new Argument<string>("name") { Description = "The user's access key" };
        var rights = new Argument<string[]>("rights")
        {
            Description =
                "BUCKET=read or BUCKET=write; * means every bucket. Without permissions the user is an owner, "
                + "who has full access and can manage users",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var secret = new Option<string?>("--secret")
        {
            Description = "The secret key (default: generated)",
            HelpName = "secret",
        };
        var secretFile = new Option<string?>("--secret-file")
        {
            Description = "Read the secret key from a file, which keeps it out of the process list",
            HelpName = "file",
        };

        var list = new Command("list", "List users and their permissions");
        list.SetAction((parsed, _) => AskAsync(parsed, HttpMethod.Get, UserOperations.Path, null));
        var add = new ExampleCommand(
            "add",
            "Add or change a user, and print the credentials",
            "rum-s3 user add bob photos=read music=write",
            "rum-s3 user add backup '*=write' --secret-file backup.secret"
        )
        {
            name,
            rights,
            secret,
            secretFile,
        };
        add.SetAction(
            async (parsed, _) =>
            {
                string id = parsed.GetRequiredValue(name),
                    key = SecretOf(parsed.GetValue(secret), parsed.GetValue(secretFile));
                if (id.Any(char.IsWhiteSpace) || key.Any(char.IsWhiteSpace))
                    throw new CommandFailedException(ExitCode.Usage, "keys must not contain spaces");
                if (key.Length < S3SettingsReader.SecretMin)
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        $"--secret: it has {key.Length} characters; at least {S3SettingsReader.SecretMin} are required"
                    );
                int code = await AskAsync(
                    parsed,
                    HttpMethod.Post,
                    UserOperations.Path,
                    $"{id} {key} {string.Join(' ', parsed.GetValue(rights) ?? [])}"
                );
                PrivateFile.RestrictOutput();
                Console.WriteLine($"access key {id}\nsecret key {key}");
                if (parsed.GetValue(rights) is not { Length: > 0 })
                    await Console.Error.WriteLineAsync(
                        $"{id} is an owner with full access, because no permissions were given. "
                            + $"To restrict it: rum-s3 user add {id} BUCKET=read --secret-file ..."
                    );
                return code;
            }
        );
        var remove = new Command("remove", "Remove a user") { name };
        remove.SetAction(
            (parsed, _) =>
                AskAsync(
                    parsed,
                    HttpMethod.Delete,
                    $"{UserOperations.Path}/{PercentCode.Encode(parsed.GetRequiredValue(name))}",
                    null
                )
        );
        foreach (Command one in (Command[])[list, add, remove])
            Subcommands.Add(one);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> Examples { get; } =
    ["rum-s3 user add bob photos=read", "rum-s3 user list", "rum-s3 user remove bob"];

    private static string SecretOf(string? said, string? file)
    {
        if (said is not null && file is not null)
            throw new CommandFailedException(ExitCode.Usage, "--secret and --secret-file: use only one of them");
        if (said is not null)
            SettingOptions.WarnOfSecret("--secret", "--secret-file");
        try
        {
            return said ?? (file is null ? Secrets.NewKey().Secret : File.ReadAllText(file).Trim());
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCode.Usage, $"--secret-file: cannot read {file}: {e.Message}");
        }
    }

    private static AccessKey Key()
    {
        foreach (
            (string id, string secret) in ((string, string)[])
                [("RUM_S3_ACCESS_KEY", "RUM_S3_SECRET_KEY"), ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")]
        )
            if (
                Environment.GetEnvironmentVariable(id) is { Length: > 0 } key
                && Environment.GetEnvironmentVariable(secret) is { Length: > 0 } its
            )
                return new AccessKey(key, its);
        throw new CommandFailedException(
            ExitCode.Usage,
            "an owner's credentials are required: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY "
                + "to what the server printed at its first start"
        );
    }

    private async Task<int> AskAsync(ParseResult parsed, HttpMethod method, string path, string? text)
    {
        string url = parsed.GetValue(_url)
            ?? Environment.GetEnvironmentVariable("AWS_ENDPOINT_URL")
            ?? "http://127.0.0.1:9000";
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? server) || server.Scheme is not ("http" or "https"))
            throw new CommandFailedException(
                ExitCode.Usage,
                $"--url: '{url}' must be a URL such as http://127.0.0.1:9000"
            );
        using var client = new SignedClient(server, Key());
        try
        {
            (int status, string answer) = await client.AskAsync(method, path, text);
            if (status >= 300)
                throw new CommandFailedException(ExitCode.Failed, Reason(answer));
            Console.Write(answer);
            return ExitCode.Ok;
        }
        catch (HttpRequestException e)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"no server answers at {url}: {e.Message} Managing users requires a running server: "
                    + "start it, or specify it with --url"
            );
        }
    }

    private static string Reason(string answer)
    {
        try
        {
            return XElement.Parse(answer).Element("Message")?.Value ?? answer;
        }
        catch (XmlException)
        {
            return $"this is not a rum-s3 server; it answered: {answer}";
        }
    }
}
