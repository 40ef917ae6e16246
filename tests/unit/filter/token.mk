# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call unit,token_claims,tests/unit/filter/token.c porcupined/filter/token/claims.c,jansson,))
