import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** Groups a stream of page views into sessions on the heap, and summarizes them. */
public final class Sessions {
    private static final int VIEWS = 3_000_000;
    private static final int ACTIVE_USERS = 20_000;

    private record View(long time, String path, int milliseconds) {}

    public static void main(String[] arguments) {
        Random random = new Random(1);
        Map<String, List<View>> sessions = new HashMap<>();
        for (int time = 0; time < VIEWS; time++) {
            String user = "user-" + (time / 10 + random.nextInt(ACTIVE_USERS));
            View view = new View(time, "/catalog/items/" + random.nextInt(50_000), random.nextInt(900));
            sessions.computeIfAbsent(user, key -> new ArrayList<>()).add(view);
        }
        Map<Integer, Long> byLength = new TreeMap<>();
        long checksum = 0;
        for (List<View> session : sessions.values()) {
            View last = session.get(session.size() - 1);
            byLength.merge(session.size(), last.time() - session.get(0).time(), Long::sum);
            checksum += last.path().hashCode() + last.milliseconds();
        }
        System.out.println(sessions.size() + " sessions, checksum " + checksum + ", time by length " + byLength);
    }
}
