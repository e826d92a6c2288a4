"""Follows the page about any language with an installation, not as root: any_language_test.py BUILD
"""

import os

from support import installed, pages

NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]


class Page(installed.Case):
    def test_its_commands_lead_from_the_bug_to_the_fix(self):
        self.install("plumbline")
        self.folder.chmod(0o777)
        user = NOBODY if os.getuid() == 0 else []
        commands = pages.commands_in("docs/testing/any-language.md")
        self.assertGreater(len(commands), 5)
        for command in commands:
            words = [word.replace("/usr/", f"{self.prefix}/") for word in command.words]
            told = self.call(*user, *words, code=command.exit, PATH=f"{self.prefix}/bin:/usr/bin")
            self.assertIsNone(pages.missing_line(command.shown, told.stdout), told.stdout)


installed.main()
