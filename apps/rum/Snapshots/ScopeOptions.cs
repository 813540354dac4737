using System.CommandLine;
using System.Text;
using Rum.Cli.Commands;
using Rum.Core.Keys;
using Rum.FastPath.Keys;
using Rum.Silo.Snapshots;

namespace Rum.Cli.Snapshots;

/// <summary>The options that select and rename a part of a snapshot.</summary>
internal sealed class ScopeOptions
{
    private readonly Option<string[]> _segments = new("--segment")
    {
        Description = "Restore only this segment, disk or directory, by name, key or number. May be repeated",
        HelpName = "name",
    };
    private readonly Option<string?> _tenant = new("--tenant")
    {
        Description = "Restore only this tenant, or look for --segment only there",
        HelpName = "name",
    };
    private readonly Option<string?> _newName = new("--as")
    {
        Description = "The new name of the one --segment, or else of the --tenant",
        HelpName = "name",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_segments);
        command.Options.Add(_tenant);
        command.Options.Add(_newName);
    }

    public RestoreScope Read(ParseResult parsed)
    {
        var scope = new RestoreScope(
            parsed.GetValue(_segments) ?? [],
            parsed.GetValue(_tenant),
            parsed.GetValue(_newName)
        );
        return Objection(scope) is { } wrong ? throw new CommandFailedException(ExitCode.Usage, wrong) : scope;
    }

    private static string? Objection(RestoreScope scope)
    {
        if (scope.Segments.Contains("") || scope.Tenant is "" || scope.NewName is "")
            return "--segment, --tenant and --as must not be empty; give a name";
        if (scope.NewName is null || scope.Segments.Count == 1)
            return null;
        if (scope.Segments.Count > 1 || scope.Tenant is null)
            return "--as renames one segment or one tenant; give one --segment, or only --tenant";
        return KeyCard.IsName(Encoding.UTF8.GetBytes(scope.NewName))
            ? null
            : $"--as: a tenant's name has up to {ClusterKeys.NameMax} letters, digits, '.', '_' and '-'";
    }
}
