using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Tests.Unit.Core;

/// <summary>
/// Logs store commands, and peers of another version send messages, so no row may change. Each line of messages.txt has
/// a family, the bytes of a message and their <see cref="MessageDigest"/>. A new row adds a line.
/// </summary>
public sealed class MessageRowTests
{
    private static readonly string[][] s_samples =
    [
        .. File.ReadLines(Path.Combine(Repository.Root, "tests/Unit/Core/messages.txt"))
            .Select(static line => line.Split(' ')),
    ];

    [Fact]
    public void Recorded_messages_are_read_and_written_as_before() => Assert.All(s_samples, static sample =>
        {
            byte[] bytes = Convert.FromHexString(sample[1]),
                again = new byte[bytes.Length];
            var to = new SpanWriter(again);
            object? message;
            if (sample[0] == "command")
            {
                var from = new SpanReader(bytes);
                message = from.Get(CommandRows.AnyCommand);
                to.Put((Command)message, CommandRows.AnyCommand);
            }
            else if (sample[0] == "request")
            {
                Assert.True(RequestCodec.TryDecode(bytes, out CouncilRequest? request));
                RequestCodec.Encode(again, request);
                message = request;
            }
            else
            {
                Assert.True(AnswerCodec.TryDecode(bytes, out CouncilAnswer? answer));
                AnswerCodec.Encode(again, answer);
                message = answer;
            }
            Assert.Equal((sample[1], sample[2]), (Convert.ToHexStringLower(again), MessageDigest.Of(message)));
        });

    [Fact]
    public void Every_type_has_a_row_and_every_row_a_recorded_message()
    {
        Check("command", typeof(Command), CommandRows.Table);
        Check("request", typeof(CouncilRequest), RequestRows.Table);
        Check("answer", typeof(CouncilAnswer), AnswerRows.Table);
        Assert.Null(RequestRows.Table[RequestCodec.PaxosMark]);

        static void Check(string family, Type root, MessageTable table)
        {
            IEnumerable<Type> types = root.Assembly.GetTypes().Where(it => !it.IsAbstract && it.IsAssignableTo(root));
            Assert.Empty(types.Except(table.Rows.Select(static row => row.Type)));
            IEnumerable<byte> recorded = s_samples
                .Where(it => it[0] == family)
                .Select(it => Convert.FromHexString(it[1])[0]);
            Assert.Empty(table.Rows.Select(static row => row.Kind).Except(recorded));
        }
    }
}
